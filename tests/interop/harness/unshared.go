package harness

import (
	"errors"
	"net"
	"syscall"
)

// Unshared returns a listener whose port is free as soon as Close returns. Closing the descriptor is not enough: a child that
// another goroutine is starting has a copy of it until its exec.
func Unshared(listener *net.TCPListener) net.Listener { return unshared{listener} }

type unshared struct{ *net.TCPListener }

func (l unshared) Close() error {
	var stopped error
	socket, err := l.SyscallConn()
	if err == nil {
		err = socket.Control(func(fd uintptr) { stopped = syscall.Shutdown(int(fd), syscall.SHUT_RD) })
	}
	return errors.Join(err, stopped, l.TCPListener.Close())
}
