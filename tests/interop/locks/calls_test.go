package locks

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// call is a request to the service Lock or Election that is under way.
type call struct {
	// When this returns, a JSON call has closed its connection.
	cancel func()
	done   chan struct{}
	err    error
}

// start sends a request to a method such as "Lock/Unlock". The response is complete when `done` is closed.
func (m *member) start(overJSON bool, method string, request, response proto.Message) *call {
	c := &call{done: make(chan struct{})}
	var await func() error
	if overJSON {
		c.cancel, await = m.post("/v3/"+strings.ToLower(method), request, response)
	} else {
		ctx, cancel := context.WithCancel(context.Background())
		service, _, _ := strings.Cut(strings.ToLower(method), "/")
		c.cancel = cancel
		await = func() error { return m.conn.Invoke(ctx, fmt.Sprintf("/v3%spb.%s", service, method), request, response) }
	}
	go func() {
		c.err = await()
		c.cancel()
		close(c.done)
	}()
	return c
}

// post has a connection of its own, because Go's client closes a connection only some time after a cancellation.
func (m *member) post(path string, request, response proto.Message) (cancel func(), await func() error) {
	conn, err := net.Dial("tcp", m.Endpoint())
	if err != nil {
		return func() {}, func() error { return err }
	}
	body, _ := protojson.Marshal(request)
	sent, _ := http.NewRequest(http.MethodPost, m.ClientURL+path, bytes.NewReader(body))
	_ = sent.Write(conn) // If this fails, so does the reading.
	return func() { conn.Close() }, func() error {
		answer, err := http.ReadResponse(bufio.NewReader(conn), sent)
		if err != nil {
			return err
		}
		text, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s (%v)", answer.Status, text, err)
		}
		return protojson.Unmarshal(text, response)
	}
}

// stop cancels the call, and tells whether it had succeeded by then.
func (c *call) stop() bool {
	c.cancel()
	<-c.done
	return c.err == nil
}

func closed(event <-chan struct{}) bool {
	select {
	case <-event:
		return true
	default:
		return false
	}
}
