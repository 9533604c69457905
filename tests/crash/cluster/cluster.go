// Package cluster runs clusters of real processes, mistreats them, and checks what their clients see.
//
// A member is etcdppd or a real etcd. Members talk to each other through a Network, which the tests disturb.
package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"etcdpp.test/interop/harness"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// callTimeout bounds a single call on a cluster that is well.
const callTimeout = 10 * time.Second

// Cluster is a set of members on loopback ports, or on machines. Its functions are for one goroutine.
type Cluster struct {
	Members []*Member
	Network *Network

	options Options
	named   int // how many names have been given

	mu        sync.Mutex
	processes map[string]int      // name → process id, of all that run
	machines  map[string]*Machine // by the name of the member
}

// Member is one process of a Cluster.
type Member struct {
	*harness.Server
	Name    string
	ID      uint64   // known once the cluster has answered
	Machine *Machine // nil without Options.Machines

	cluster *Cluster
	door    *Door
	client  *clientv3.Client
}

// Options of a Cluster.
type Options struct {
	Folder   string   // for data and logs
	Programs []string // one for each member
	Flags    []string // of every member
	Direct   bool     // the members talk to each other without the Network, so nothing can disturb them
	Machines bool     // each member has a Machine
	// Environment returns further variables for a member with this data directory. Nil: none.
	Environment func(dataDir string) []string
	// Authority gives all ports mutual TLS, unless it is nil. The Client of a member then has the certificate of the user root.
	Authority *harness.Authority
}

// New prepares a cluster.
func New(options Options) (*Cluster, error) {
	c := &Cluster{options: options, processes: map[string]int{}, machines: map[string]*Machine{}}
	if options.Authority != nil {
		flags, err := options.Authority.MemberFlags(options.Folder, "member", "--", "--peer-")
		if err != nil {
			return nil, err
		}
		c.options.Flags = append(flags, options.Flags...)
	}
	c.Network = NewNetwork(harness.Loopback, c.nameOfOwner)
	if options.Machines {
		if err := prepareHub(); err != nil {
			return nil, err
		}
		c.Network = NewNetwork(peersHub, c.nameOfMachine)
	}
	doors := make([]*Door, len(options.Programs))
	ports := make([]*harness.Ports, len(options.Programs))
	var all []string
	for i := range options.Programs {
		var err error
		if doors[i], ports[i], err = c.newPorts(c.newName()); err != nil {
			return nil, err
		}
		all = append(all, doors[i].member+"="+c.url(doors[i], ports[i]))
	}
	for i, program := range options.Programs {
		if err := c.add(program, doors[i], ports[i], strings.Join(all, ","), "new"); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func (c *Cluster) newName() string {
	c.named++
	return fmt.Sprintf("m%d", c.named)
}

// url that a member advertises to the others.
func (c *Cluster) url(door *Door, ports *harness.Ports) string {
	port := door.Port
	if c.options.Direct {
		port = ports.Peer
	}
	if c.options.Authority != nil {
		return fmt.Sprintf("https://%s:%d", c.Network.host, port)
	}
	return fmt.Sprintf("http://%s:%d", c.Network.host, port)
}

// tlsOf a client whose certificate names this user. It is nil if the cluster has no TLS.
func (c *Cluster) tlsOf(user string) *tls.Config {
	if c.options.Authority == nil {
		return nil
	}
	return c.options.Authority.Client(c.options.Authority.Issue(user))
}

func (c *Cluster) newPorts(name string) (*Door, *harness.Ports, error) {
	client, first, err := harness.Listen()
	if err != nil {
		return nil, nil, err
	}
	defer first.Close()
	peer, second, err := harness.Listen()
	if err != nil {
		return nil, nil, err
	}
	defer second.Close()
	host := harness.Loopback
	if c.options.Machines {
		machine, err := newMachine(name, c.named, c.options.Folder)
		if err != nil {
			return nil, nil, err
		}
		host = machine.PeerHost
		c.mu.Lock()
		c.machines[name] = machine
		c.mu.Unlock()
	}
	door, err := c.Network.NewDoor(name, fmt.Sprintf("%s:%d", host, peer))
	return door, &harness.Ports{Client: client, Peer: peer}, err
}

func (c *Cluster) add(program string, door *Door, ports *harness.Ports, initialCluster, state string) error {
	m := &Member{Name: door.member, Machine: c.machines[door.member], cluster: c, door: door}
	options := harness.Options{
		Name:             m.Name,
		DataDir:          filepath.Join(c.options.Folder, m.Name),
		Ports:            ports,
		AdvertisePeerURL: c.url(door, ports),
		InitialCluster:   initialCluster,
		Flags:            append([]string{"--initial-cluster-state", state}, c.options.Flags...),
		LogFile:          filepath.Join(c.options.Folder, m.Name+".log"),
		TLS:              c.tlsOf("root"),
	}
	if on := m.Machine; on != nil {
		options.DataDir = filepath.Join(on.Disk, m.Name)
		options.ClientHost, options.PeerHost, options.Launcher = on.ClientHost, on.PeerHost, on.launcher()
	}
	if c.options.Environment != nil {
		options.Env = c.options.Environment(options.DataDir)
	}
	m.Server = harness.Prepare(program, options)
	var err error
	if m.client, err = Dial(m); err != nil {
		return err
	}
	c.Members = append(c.Members, m)
	return nil
}

// Dial opens etcd's client on these members.
func Dial(members ...*Member) (*clientv3.Client, error) {
	var endpoints []string
	for _, m := range members {
		endpoints = append(endpoints, m.Endpoint())
	}
	return clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: members[0].cluster.tlsOf("root"), Logger: zap.NewNop(), DialOptions: []grpc.DialOption{QuickReconnection}})
}

// nameOfOwner finds the member that has opened the connection between these ports.
func (c *Cluster) nameOfOwner(from *net.TCPAddr, to int) string {
	socket, err := socketOf(from.Port, to)
	if err != nil {
		return ""
	}
	c.mu.Lock()
	processes := maps.Clone(c.processes)
	c.mu.Unlock()
	for name, process := range processes {
		if owns(process, socket) {
			return name
		}
	}
	return ""
}

// nameOfMachine finds the member whose machine has this address.
func (c *Cluster) nameOfMachine(from *net.TCPAddr, _ int) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name, machine := range c.machines {
		if machine.PeerHost == from.IP.String() {
			return name
		}
	}
	return ""
}

// Start starts these members at the same time, and returns when all are ready.
func (c *Cluster) Start(members ...*Member) error {
	var ready []<-chan error
	for _, m := range members {
		ready = append(ready, m.Launch())
	}
	var all []error
	for _, r := range ready {
		all = append(all, <-r)
	}
	return errors.Join(all...)
}

// Start the member, and return when it is ready: when it knows a leader.
func (m *Member) Start() error { return <-m.Launch() }

// Launch starts the process, and returns when it exists. The channel then tells when the member is ready, or why it is not.
func (m *Member) Launch() <-chan error {
	ready := make(chan error, 1)
	if err := m.door.Open(); err != nil {
		ready <- err
		return ready
	}
	born := make(chan struct{})
	go func() {
		ready <- m.Server.StartThen(func() {
			m.cluster.mu.Lock()
			defer m.cluster.mu.Unlock()
			m.cluster.processes[m.Name] = m.Pid()
			close(born)
		})
	}()
	select {
	case <-born:
	case err := <-ready:
		ready <- err
	}
	return ready
}

// End the process with this signal, and wait until it is gone.
func (m *Member) End(signal syscall.Signal) error {
	err := m.Server.End(signal)
	m.door.Shut()
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	delete(m.cluster.processes, m.Name)
	return err
}

// Client of this member only.
func (m *Member) Client() *clientv3.Client { return m.client }

// Status of the member, and its id.
func (m *Member) Status(ctx context.Context) (*clientv3.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	status, err := m.client.Status(ctx, m.Endpoint())
	if err != nil {
		return nil, fmt.Errorf("%s: status: %w", m.Name, err)
	}
	m.ID = status.Header.MemberId
	return status, nil
}

// Close ends all processes.
func (c *Cluster) Close() {
	c.Network.Clear()
	for _, m := range c.Members {
		m.client.Close()
		if m.Running() {
			m.End(syscall.SIGKILL)
		}
		m.door.Shut()
		if m.Machine != nil {
			m.Machine.switchOff()
		}
	}
}

// Leader returns the member that all running members take for their leader, or an error if they do not agree in time.
func (c *Cluster) Leader(ctx context.Context) (*Member, error) {
	for {
		leaders := map[uint64]bool{}
		var failure error
		ids := map[uint64]*Member{}
		for _, m := range c.Members {
			if !m.Running() {
				continue
			}
			status, err := m.Status(ctx)
			if err != nil {
				failure = err
				continue
			}
			ids[m.ID] = m
			leaders[status.Leader] = true
		}
		if len(leaders) == 1 && failure == nil {
			for id := range leaders {
				if leader := ids[id]; leader != nil {
					return leader, nil
				}
			}
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("the members do not agree on a leader: %v, %v", leaders, failure)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// whenHealthy repeats a change of the membership until the members have been connected for 5 seconds; until then, etcd refuses it.
func whenHealthy(ctx context.Context, change func() error) error {
	for {
		err := change()
		if !errors.Is(err, rpctypes.ErrUnhealthy) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// Join adds a member to the running cluster, and starts it with an empty directory.
func (c *Cluster) Join(ctx context.Context, through *Member, program string, learner bool) (*Member, error) {
	// A change that goes to a leader which has just died is lost, and its client waits in vain.
	leader, err := c.Leader(ctx)
	if err != nil {
		return nil, err
	}
	// Raft also ignores it until a new leader has applied its log. A linearizable read waits for that. If the read
	// fails, the change reports what is wrong.
	_, _ = leader.client.Get(ctx, "any")
	door, ports, err := c.newPorts(c.newName())
	if err != nil {
		return nil, err
	}
	add := through.client.MemberAdd
	if learner {
		add = through.client.MemberAddAsLearner
	}
	var answer *clientv3.MemberAddResponse
	err = whenHealthy(ctx, func() (err error) {
		answer, err = add(ctx, []string{c.url(door, ports)})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("add a member through %s: %w", through.Name, err)
	}
	var all []string
	for _, m := range answer.Members {
		name := m.Name
		if m.ID == answer.Member.ID {
			name = door.member
		}
		all = append(all, name+"="+m.PeerURLs[0])
	}
	if err := c.add(program, door, ports, strings.Join(all, ","), "existing"); err != nil {
		return nil, err
	}
	m := c.Members[len(c.Members)-1]
	m.ID = answer.Member.ID
	return m, m.Start()
}

// Remove a member from the cluster, end its process and delete its data.
func (c *Cluster) Remove(ctx context.Context, through, gone *Member) error {
	err := whenHealthy(ctx, func() error {
		_, err := through.client.MemberRemove(ctx, gone.ID)
		return err
	})
	if err != nil {
		return fmt.Errorf("remove %s through %s: %w", gone.Name, through.Name, err)
	}
	gone.client.Close()
	if err := gone.End(syscall.SIGKILL); err != nil {
		return err
	}
	for i, m := range c.Members {
		if m == gone {
			c.Members = append(c.Members[:i:i], c.Members[i+1:]...)
			break
		}
	}
	if gone.Machine != nil {
		return errors.Join(gone.Machine.switchOff(), os.Remove(gone.Machine.Disk+".img"))
	}
	return os.RemoveAll(gone.DataDir)
}
