package cluster

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// The addresses of the test itself, at the other end of each machine's two links.
const (
	clientsHub = "10.0.0.1"
	peersHub   = "10.0.0.2"
)

const diskBytes = 1 << 30

// Machine gives one member a network namespace and a small ext4 disk of its own, so that the kernel makes the faults: it drops packets
// and refuses writes. One link leads to the clients, and another one to the Network of the peers.
//
// Machines need root. The test must run in namespaces of its own (`unshare --net --mount`), with which everything disappears.
type Machine struct {
	ClientHost, PeerHost string
	Disk                 string // where the disk is mounted

	name string
}

// shell runs commands, and stops at the first one that fails. A folder is given to them as $1.
func shell(commands string, folder ...string) error {
	if out, err := exec.Command("sh", append([]string{"-ec", commands, "sh"}, folder...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", commands, err, out)
	}
	return nil
}

// prepareHub prepares the namespace of the test for machines.
func prepareHub() error {
	if loopback, err := net.InterfaceByName("lo"); err != nil || loopback.Flags&net.FlagUp != 0 {
		return errors.New("machines need a new network namespace; start the test with `tests/interop/run machines`")
	}
	return shell("ip link set lo up; ip address add " + peersHub + " dev lo; mkdir -p /run/netns; mount -t tmpfs none /run/netns")
}

// newMachine makes a machine. No two have the same number. The image of its disk is in the folder.
func newMachine(name string, number int, folder string) (*Machine, error) {
	host := fmt.Sprintf("%d.%d", number/256, number%256)
	m := &Machine{ClientHost: "10.1." + host, PeerHost: "10.2." + host, Disk: filepath.Join(folder, name+".disk"), name: name}
	return m, errors.Join(
		shell(fmt.Sprintf("ip netns add %[1]s; ip -n %[1]s link set lo up", name)),
		m.addLink("clients", m.ClientHost, clientsHub),
		m.addLink("peers", m.PeerHost, peersHub),
		shell(fmt.Sprintf(`truncate -s %d "$1.img"; mkfs.ext4 -q -m 0 "$1.img"; mkdir "$1"; mount -o loop "$1.img" "$1"`, diskBytes), m.Disk))
}

func (m *Machine) addLink(link, own, hub string) error {
	return shell(fmt.Sprintf(`ip link add %[1]s-%[2]s type veth peer name %[2]s netns %[1]s
		ip address add %[4]s peer %[3]s dev %[1]s-%[2]s
		ip link set %[1]s-%[2]s up
		ip -n %[1]s address add %[3]s peer %[4]s dev %[2]s
		ip -n %[1]s link set %[2]s up`, m.name, link, own, hub))
}

// launcher is the command that runs a program on the machine.
func (m *Machine) launcher() []string { return []string{"nsenter", "--net=/run/netns/" + m.name} }

// switchOff removes the machine. The image of its disk stays.
func (m *Machine) switchOff() error { return shell(`umount "$1"; ip netns delete `+m.name, m.Disk) }

func during(begin, end string, meanwhile func()) error {
	if err := shell(begin); err != nil {
		return err
	}
	meanwhile()
	return shell(end)
}

// WithLinkDown takes the link to the peers down while the function runs.
func (m *Machine) WithLinkDown(meanwhile func()) error {
	link := "ip link set " + m.name + "-peers"
	return during(link+" down", link+" up", meanwhile)
}

// WithoutRouteOut drops the packets from the machine to its peers while the function runs.
func (m *Machine) WithoutRouteOut(meanwhile func()) error {
	route := "ip -n " + m.name + " route"
	return during(route+" prepend blackhole "+peersHub, route+" delete blackhole "+peersHub, meanwhile)
}

// WithoutRouteIn drops the packets from the peers to the machine while the function runs.
func (m *Machine) WithoutRouteIn(meanwhile func()) error {
	return during("ip route prepend blackhole "+m.PeerHost, "ip route delete blackhole "+m.PeerHost, meanwhile)
}

// WithFullDisk takes every free block of the disk while the function runs.
func (m *Machine) WithFullDisk(meanwhile func()) error {
	ballast, err := os.Create(filepath.Join(m.Disk, "ballast"))
	if err != nil {
		return err
	}
	defer os.Remove(ballast.Name())
	defer ballast.Close()
	// ext4 keeps the blocks that it has allocated before it fails.
	if err := syscall.Fallocate(int(ballast.Fd()), 0, 0, diskBytes); !errors.Is(err, syscall.ENOSPC) {
		return fmt.Errorf("the disk of %s did not become full: %v", m.name, err)
	}
	meanwhile()
	return nil
}
