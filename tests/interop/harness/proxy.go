package harness

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

// putProxyBefore starts the subcommand that THROUGH names, gateway or grpc-proxy, and makes it the server's Endpoint.
// THROUGH_PROGRAM may name another program than the server's.
func (s *Server) putProxyBefore(t testing.TB) {
	t.Helper()
	mode := os.Getenv("THROUGH")
	if mode == "" {
		return
	}
	address := net.JoinHostPort(Loopback, fmt.Sprint(FreePorts(t).Client))
	words := []string{mode, "start", "--listen-addr", address, "--endpoints", s.Endpoint()}
	if mode == "grpc-proxy" {
		// The cases expect the member's own list of members, and its own limit of sizes.
		words = append(words, "--advertise-client-url=", "--max-send-bytes=67108864")
		// A smaller limit also decides where the answers of a watch are divided.
		for _, flag := range s.options.Flags {
			if limit, found := strings.CutPrefix(flag, "--max-request-bytes="); found {
				words = append(words, "--max-send-bytes="+limit)
			}
		}
	}
	cmd := exec.Command(cmp.Or(os.Getenv("THROUGH_PROGRAM"), s.Binary), words...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	for deadline := time.Now().Add(startTimeout); ; time.Sleep(5 * time.Millisecond) {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			conn.Close()
			s.proxy = address
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s does not listen: %v", mode, err)
		}
	}
}
