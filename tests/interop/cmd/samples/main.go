// Command samples records the files in tests/samples/etcd. It is run by tests/samples/record.
//
// All data and all expected values come from etcd's server and Go packages. No program of etcdpp takes part.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

var (
	etcd   = flag.String("etcd", "", "path of etcd 3.7")
	etcd35 = flag.String("etcd35", "", "path of etcd 3.5")
	output = flag.String("output", "", "directory that gets one folder for each sample")

	ctx     context.Context
	scratch string
)

var recorders = map[string]func(sample){
	"auth-downgrade": recordAuthDowngrade,
	"history":        recordHistory,
	"lost-root":      recordLostRoot,
	"peer-streams":   recordPeerStreams,
	"schema":         recordSchema,
	"stale-db-3.5":   recordStaleDatabase,
	"wal-damage":     recordWALDamage,
}

func main() {
	flag.Parse()
	if *etcd == "" || *etcd35 == "" || *output == "" {
		log.Fatal("usage: samples -etcd PATH -etcd35 PATH -output DIRECTORY [SAMPLE...]")
	}
	known := slices.Sorted(maps.Keys(recorders))
	names := flag.Args()
	for _, name := range names {
		if recorders[name] == nil {
			log.Fatalf("unknown sample %q; choose from %v", name, known)
		}
	}
	if len(names) == 0 {
		names = known
	}

	var cancel func()
	ctx, cancel = context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	scratch = must(os.MkdirTemp("", "etcdpp-samples-"))
	defer os.RemoveAll(scratch)
	for _, name := range names {
		log.Print("recording ", name)
		folder := filepath.Join(*output, name)
		check(os.RemoveAll(folder))
		check(os.MkdirAll(folder, 0o755))
		recorders[name](sample(folder))
	}
}

// A sample is a folder of recorded files.
type sample string

func (s sample) path(name string) string { return filepath.Join(string(s), name) }

func (s sample) write(name string, content []byte) { check(os.WriteFile(s.path(name), content, 0o644)) }

// line appends a line to a text file.
func (s sample) line(name, format string, values ...any) {
	file := must(os.OpenFile(s.path(name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644))
	must(fmt.Fprintf(file, format+"\n", values...))
	check(file.Close())
}

// number records an integer that tests read with sample_number().
func (s sample) number(name string, value any) { s.line("numbers.txt", "%s %d", name, value) }

// pack archives the contents of a directory. The preallocated part of a WAL segment becomes a hole.
func (s sample) pack(name, directory string) {
	run("tar", "--sparse", "--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--mtime=2000-01-01",
		"--exclude=*.tmp", "-czf", s.path(name), "-C", sparseCopy(directory), ".")
}

func tempDir() string { return must(os.MkdirTemp(scratch, "")) }

func sparseCopy(directory string) string {
	target := tempDir()
	run("cp", "-rT", "--sparse=always", directory, target)
	return target
}

func run(program string, arguments ...string) {
	command := exec.Command(program, arguments...)
	command.Stderr = os.Stderr
	check(command.Run())
}

func await(what string, done func() bool) {
	for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			log.Panic("timed out waiting for ", what)
		}
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
