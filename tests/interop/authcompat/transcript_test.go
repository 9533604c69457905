// Package authcompat compares the library auth with Go's sort and with etcd's packages. It asks the program
// auth_transcript (libs/security/auth/transcript/main.cc).
package authcompat

import (
	"encoding/base64"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
)

func setting(name string) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return n
	}
	return 1
}

func scaled(n int) int { return n * setting("AUTHCOMPAT_N") }

func newRandom(t *testing.T) *rand.Rand {
	seed := setting("AUTHCOMPAT_SEED")
	t.Logf("seed %d", seed)
	return rand.New(rand.NewPCG(uint64(seed), 0))
}

func word(bytes []byte) string { return " :" + base64.StdEncoding.EncodeToString(bytes) }

// A transcript has questions, and the answers of the original.
type transcript struct {
	questions, answers []string
}

func (s *transcript) add(question, answer string) {
	s.questions = append(s.questions, question)
	s.answers = append(s.answers, answer)
}

func (s *transcript) compare(t *testing.T) {
	t.Helper()
	program := exec.Command(os.Getenv("AUTH_TRANSCRIPT"))
	program.Stdin = strings.NewReader(strings.Join(s.questions, "\n") + "\n")
	program.Stderr = os.Stderr
	output, err := program.Output()
	if err != nil {
		t.Fatalf("AUTH_TRANSCRIPT=%s: %v", program.Path, err)
	}
	ours := strings.Split(strings.TrimSuffix(string(output), "\n"), "\n")
	if len(ours) != len(s.answers) {
		t.Fatalf("%d answers to %d questions", len(ours), len(s.answers))
	}
	for i, expected := range s.answers {
		if ours[i] != expected {
			t.Fatalf("question %d: %s\ntheirs: %s\nours:   %s", i, s.questions[i], expected, ours[i])
		}
	}
}
