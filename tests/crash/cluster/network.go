package cluster

import (
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"etcdpp.test/interop/harness"
)

// Network carries the connections between members, and can disturb them. Each member advertises a port of the network, which passes
// every connection on to the member's own peer port.
//
// The network knows which member has opened a connection, so it can disturb the bytes from one member to another and let those of the
// other direction pass. Bytes that cannot pass wait, as in a real network, where TCP sends them again later.
type Network struct {
	host    string
	mu      sync.Mutex
	routes  map[route]Weather
	changed chan struct{} // closed when routes change
	pipes   map[net.Conn]struct{}
	owner   func(from *net.TCPAddr, to int) string
}

// route is one direction between two members, by their names.
type route struct{ from, to string }

// Weather of one direction between two members.
type Weather struct {
	Cut   bool          // nothing passes
	Delay time.Duration // each piece of data arrives so much later
	Loss  float64       // the probability that a piece of data breaks its connection
}

// NewNetwork makes an undisturbed network with its ports on `host`. `owner` tells which member has opened a connection to one of them;
// "" if none has.
func NewNetwork(host string, owner func(from *net.TCPAddr, to int) string) *Network {
	return &Network{host: host, routes: map[route]Weather{}, changed: make(chan struct{}), pipes: map[net.Conn]struct{}{}, owner: owner}
}

// Set the weather of one direction.
func (n *Network) Set(from, to string, weather Weather) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.routes[route{from, to}] = weather
	close(n.changed)
	n.changed = make(chan struct{})
}

// Clear ends all disturbances.
func (n *Network) Clear() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.routes = map[route]Weather{}
	close(n.changed)
	n.changed = make(chan struct{})
}

// Break closes all connections between members.
func (n *Network) Break() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for pipe := range n.pipes {
		pipe.Close()
	}
}

func (n *Network) weather(r route) (Weather, chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.routes[r], n.changed
}

// Door is the port of the network that leads to one member.
type Door struct {
	Port int

	network *Network
	member  string
	target  string
	open    net.Listener
}

// NewDoor opens a port that leads to the peer port `target` (host:port) of the member.
func (n *Network) NewDoor(member, target string) (*Door, error) {
	port, listener, err := harness.Listen()
	if err != nil {
		return nil, err
	}
	listener.Close()
	door := &Door{Port: port, network: n, member: member, target: target}
	return door, door.Open()
}

// Shut makes the port refuse connections, as the port of a dead process does.
func (d *Door) Shut() {
	if d.open != nil {
		d.open.Close()
		d.open = nil
	}
}

// Open the port again.
func (d *Door) Open() error {
	if d.open != nil {
		return nil
	}
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(d.network.host), Port: d.Port})
	if err != nil {
		return err
	}
	d.open = harness.Unshared(listener)
	go d.accept(listener)
	return nil
}

func (d *Door) accept(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go d.carry(conn)
	}
}

func (d *Door) carry(conn net.Conn) {
	from := d.network.owner(conn.RemoteAddr().(*net.TCPAddr), d.Port)
	if from == "" {
		conn.Close()
		return
	}
	peer, err := net.Dial("tcp", d.target)
	if err != nil {
		conn.Close()
		return
	}
	d.network.remember(conn, peer)
	var pumps sync.WaitGroup
	pumps.Go(func() { d.network.pump(conn, peer, route{from, d.member}) })
	pumps.Go(func() { d.network.pump(peer, conn, route{d.member, from}) })
	pumps.Wait()
	d.network.forget(conn, peer)
	conn.Close()
	peer.Close()
}

func (n *Network) remember(conns ...net.Conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range conns {
		n.pipes[conn] = struct{}{}
	}
}

func (n *Network) forget(conns ...net.Conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range conns {
		delete(n.pipes, conn)
	}
}

type piece struct {
	data []byte
	due  time.Time
}

// pump data from one connection to the other until one of them ends.
func (n *Network) pump(from, to net.Conn, r route) {
	pieces := make(chan piece, 64)
	go func() {
		defer close(pieces)
		for {
			data := make([]byte, 32<<10)
			size, err := from.Read(data)
			if size > 0 {
				weather, _ := n.weather(r)
				pieces <- piece{data[:size], time.Now().Add(weather.Delay)}
			}
			if err != nil {
				return
			}
		}
	}()
	broken := false
	for p := range pieces {
		if broken {
			continue
		}
		time.Sleep(time.Until(p.due))
		if weather := n.awaitPassage(r); rand.Float64() < weather.Loss {
			broken = true
		} else if _, err := to.Write(p.data); err != nil {
			broken = true
		}
		if broken {
			from.Close()
			to.Close()
		}
	}
	// The end of a connection is a message too.
	n.awaitPassage(r)
	if conn, ok := to.(*net.TCPConn); ok && !broken {
		conn.CloseWrite()
	}
}

// awaitPassage returns when the direction is not cut.
func (n *Network) awaitPassage(r route) Weather {
	for {
		weather, changed := n.weather(r)
		if !weather.Cut {
			return weather
		}
		<-changed
	}
}
