package cluster

import (
	"net"
	"os"
	"testing"

	"etcdpp.test/interop/harness"
)

// A child process inherits all descriptors until exec. The test imitates that with a duplicated descriptor.
func TestClosedPortIsFreeDespiteACopy(t *testing.T) {
	_, listener, err := harness.Listen()
	if err != nil {
		t.Fatal(err)
	}
	copied, err := listener.(interface{ File() (*os.File, error) }).File()
	if err != nil {
		t.Fatal(err)
	}
	defer copied.Close()
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	again, err := net.Listen("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	again.Close()
}
