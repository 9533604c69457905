package harness

import (
	"regexp"
	"testing"
)

// clientWarning matches the log lines in which etcdppd blames the other end of a connection.
var clientWarning = regexp.MustCompile(`"level":"warn".*"msg":"((closed|slowed down) a connection|rejected connection on client)`)

// ExpectNoClientWarnings fails the test at its end if the server, in any of its runs, has warned about a client.
// Call it in tests whose clients are well-behaved, before they connect, so that the check follows their Close.
func (s *Server) ExpectNoClientWarnings(t testing.TB) *Server {
	t.Cleanup(func() {
		if lines := s.clientWarnings.String(); lines != "" {
			t.Errorf("%s warned about well-behaved clients:\n%s", s.Binary, lines)
		}
	})
	return s
}
