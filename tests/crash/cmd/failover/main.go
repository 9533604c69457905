// Failover measures for how long clients wait when the leader of three members ends, for one program after the other:
//
//	failover -rounds 20 build/release/bin/etcdppd build/interop/etcd
//
// A client sends a new put every 10 ms to a member that survives. Measured are
//
//   - after kill -9 of the leader: the time from the kill to the first answer to a put that was sent after it, and the longest
//     wait of any put for its answer, which may be an error;
//   - while the leader ends by SIGTERM, with 100 watches open on it: the longest time between two answers, and how long it took to end.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"time"

	"etcdpp.test/crash/cluster"
)

var rounds = flag.Int("rounds", 10, "how often each end of the leader is measured")

func main() {
	flag.Parse()
	log.SetFlags(0)
	if flag.NArg() == 0 {
		log.Fatal("name the programs to measure: failover [-rounds 10] etcdppd etcd")
	}
	fmt.Printf("%d rounds, median (longest)\n%-14s %26s %26s %26s %26s\n", *rounds, "", "kill -9: first put", "kill -9: slowest answer", "SIGTERM: longest gap", "SIGTERM: process ended")
	for _, program := range flag.Args() {
		if err := measure(program); err != nil {
			log.Fatalf("%s: %v", program, err)
		}
	}
}

func measure(program string) error {
	folder, err := os.MkdirTemp("", "failover-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	c, err := cluster.New(cluster.Options{Folder: folder, Programs: []string{program, program, program}, Direct: true})
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.Start(c.Members...); err != nil {
		return err
	}
	var killed, waits, gaps, ends []time.Duration
	for range *rounds {
		first, slowest, err := afterKill(c)
		if err != nil {
			return err
		}
		killed, waits = append(killed, first), append(waits, slowest)
		gap, end, err := afterTermination(c)
		if err != nil {
			return err
		}
		gaps, ends = append(gaps, gap), append(ends, end)
	}
	fmt.Printf("%-14s %26s %26s %26s %26s\n", filepath.Base(program), summary(killed), summary(waits), summary(gaps), summary(ends))
	return nil
}

func summary(all []time.Duration) string {
	slices.Sort(all)
	return fmt.Sprintf("%v (%v)", all[len(all)/2].Round(time.Millisecond), all[len(all)-1].Round(time.Millisecond))
}
