package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
)

// The members get these as variables, because etcd would refuse the flags.
var repairSettings = []string{"ETCD_SELF_REPAIR_INTERVAL=0s", "ETCD_SCRUB_INTERVAL=500ms", "ETCD_SNAPSHOT_CATCHUP_ENTRIES=20"}

// The files of one member are damaged again and again, while it is down, while it runs, and while it repairs itself. Each
// time it serves again without a command. The cluster has TLS and users, and the load is judged as under other faults.
//
//	DAMAGES       how many, for each kind of leader; by default two, and always of the same kinds
//	CLUSTER_SEED  decides them
func TestDamages(t *testing.T) {
	for _, others := range []struct{ name, variable, version string }{
		{"etcdpp", "ETCDPPD", "3.7"}, {"etcd 3.7", "REFERENCE_ETCD", "3.7"}, {"etcd 3.5", "ETCD_35", "3.5"},
	} {
		t.Run("under "+others.name, func(t *testing.T) {
			program := os.Getenv(others.variable)
			if program == "" {
				t.Skip("SKIPPED: damages under etcd 3.5; `tests/interop/run damages` builds it")
			}
			d := newDecay(t, program, others.version)
			count := harness.IntEnv(t, "DAMAGES", 2)
			for i := int64(0); i < count && !t.Failed(); i++ {
				d.round()
			}
			if d.replaces {
				d.damageTwo()
			}
			t.Log(d.load.end(func() int64 { return lastRevision(t, d.c) }))
			t.Logf("%d damages led to these repairs: %v; the slowest recovery took %v", count, d.repairs, d.slowest.Round(time.Millisecond))
		})
	}
}

// decay of the files of the members that are etcdpp.
type decay struct {
	siege
	// Only a leader of etcdpp gives new ids, so only then a member may lose all that it knows of its promises.
	replaces bool
	repairs  map[string]int
}

func newDecay(t *testing.T, others, version string) *decay {
	if os.Getenv("ETCD") == "1" {
		t.Skip("SKIPPED: etcd does not repair itself")
	}
	_, seed, _ := settings(t)
	if os.Getenv("DAMAGES")+os.Getenv("CLUSTER_SEED") == "" {
		seed = 1
	}
	t.Logf("CLUSTER_SEED=%d", seed)
	d := &decay{replaces: others == harness.Subject(t), repairs: map[string]int{}}
	environment := repairSettings
	if d.replaces {
		environment = append(slices.Clip(environment), "ETCD_SELF_REPAIR=replace")
	}
	c := start(t, Options{
		Programs:    []string{harness.Subject(t), others, others},
		Flags:       []string{"--snapshot-count=100", "--bcrypt-cost=4"},
		Direct:      true,
		Authority:   harness.NewAuthority(),
		Environment: func(string) []string { return environment },
	})
	users := &migration{}
	users.mixed = mixed{t: t, c: c, ctx: t.Context()}
	users.awaitVersion(version)
	users.enableUsers()
	d.siege = siege{t: t, c: c, load: begin(t, t, c, seed), random: rand.New(rand.NewPCG(seed, 2))}
	return d
}

func (d *decay) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func pick[T any](random *rand.Rand, from ...T) T { return from[random.IntN(len(from))] }

// damage one of the member's files. The result says what was done, and whether the member may need a new id for it.
func (d *decay) damage(m *Member, mayEmpty bool) (what string, forgets bool) {
	on := pick(d.random, database, database, database, segment, segment, segment, snapshotFile, promises)
	h := pick(d.random, sectorHarms...)
	switch roll := d.random.IntN(10); {
	case roll == 0 && d.replaces && mayEmpty:
		d.must(os.RemoveAll(m.DataDir))
		return "the directory emptied", true
	case roll <= 2 && on != promises:
		h = deleted
	case roll == 3 && (d.replaces || on != segment && on != promises):
		h, forgets = cutOff, on == segment || on == promises
	}
	// The contents of the file decide how many numbers a harm draws.
	what, err := inflict(m.DataDir, on, h, rand.New(rand.NewPCG(d.random.Uint64(), 3)))
	d.must(err)
	return what, forgets
}

func (d *decay) round() {
	awaitRevisions(d.t, d.load)
	m := d.c.Members[0]
	if d.replaces {
		m = pick(d.random, d.c.Members...)
	}
	_, err := d.leader()
	d.must(err)
	id := m.ID
	when := pick(d.random, "while it runs", "while it is down", "during its repair too")
	if when != "while it runs" {
		d.must(m.End(pick(d.random, syscall.SIGKILL, syscall.SIGTERM)))
	}
	what, forgets := d.damage(m, !m.Running())
	// A scrub that has ended before the damage must not count.
	logged := len(d.logOf(m))
	if when == "during its repair too" {
		ready := m.Launch()
		d.wait(pick(d.random, 100*time.Millisecond, time.Second, 3*time.Second))
		d.must(m.End(syscall.SIGKILL))
		<-ready
		// Between its removal and its return, only its own directory says that a member belongs to the cluster.
		again, forgetsNow := d.damage(m, !forgets)
		// Two harms may hit both copies of the promises.
		forgets = forgets || forgetsNow || strings.Count(what+again, promises.name) == 2
		what += ", then " + again
	}
	what = fmt.Sprintf("%s, %s: %s", m.Name, when, what)
	began := time.Now()
	if !m.Running() {
		if err := m.Start(); err != nil {
			d.t.Fatalf("%s: %v", what, err)
		}
	}
	d.awaitSoundFiles(m, what, logged)
	d.awaitService(what)
	_, err = d.leader()
	d.must(err)
	if m.ID != id && !forgets {
		d.t.Errorf("%s: it has a new id, although it knew its promises", what)
	}
	d.slowest = max(d.slowest, time.Since(began))
	d.t.Logf("%s; repairs %v; sound after %v", what, d.takeRepairs(m), time.Since(began).Round(time.Millisecond))
	d.load.nextRound()
}

// damageTwo takes the databases of both followers. Their logs are whole, so the leader can refill both.
func (d *decay) damageTwo() {
	leader, err := d.leader()
	d.must(err)
	followers := slices.DeleteFunc(slices.Clone(d.c.Members), func(m *Member) bool { return m == leader })
	for _, m := range followers {
		d.must(m.End(syscall.SIGKILL))
		_, err := inflict(m.DataDir, database, deleted, d.random)
		d.must(err)
	}
	d.must(d.c.Start(followers...))
	d.awaitService("two lost databases")
	d.t.Logf("two lost databases; repairs %v and %v", d.takeRepairs(followers[0]), d.takeRepairs(followers[1]))
	awaitRevisions(d.t, d.load)
}

func (d *decay) leader() (*Member, error) {
	ctx, cancel := context.WithTimeout(context.Background(), recovery)
	defer cancel()
	return d.c.Leader(ctx)
}

func (d *decay) logOf(m *Member) string {
	text, err := os.ReadFile(m.LogFile())
	d.must(err)
	return string(text)
}

var scrubOrStart = regexp.MustCompile(`"scrub finished","findings":\d+|"starting etcd server"|"the scrub has found damage"`)

// awaitSoundFiles waits for two clean scrubs in a row. The second one has begun after the damage.
func (d *decay) awaitSoundFiles(m *Member, what string, logged int) {
	const clean = `"scrub finished","findings":0`
	for deadline := time.Now().Add(3 * recovery); ; time.Sleep(50 * time.Millisecond) {
		events := scrubOrStart.FindAllString(d.logOf(m)[logged:], -1)
		if len(events) >= 2 && slices.Equal(events[len(events)-2:], []string{clean, clean}) {
			return
		}
		if !m.Running() || time.Now().After(deadline) {
			d.t.Fatalf("%s: its files do not become sound (it runs: %v):\n%s", what, m.Running(), m.Log())
		}
	}
}

// takeRepairs counts the repairs by their reports, and removes what they have set aside.
func (d *decay) takeRepairs(m *Member) (kinds []string) {
	folders, err := filepath.Glob(filepath.Join(m.DataDir, "member", "damaged-*"))
	d.must(err)
	for _, folder := range folders {
		report, _ := os.ReadFile(filepath.Join(folder, "report.json"))
		kind := "no report"
		if found := regexp.MustCompile(`"repair": ?"([a-z-]+)"`).FindSubmatch(report); found != nil {
			kind = string(found[1])
		}
		kinds = append(kinds, kind)
		d.repairs[kind]++
		d.must(os.RemoveAll(folder))
	}
	return kinds
}

// Only two members have an acknowledged write, and both lose their log and database. The third one, which lacks the write,
// must not serve with them.
func TestTwoDamagedMembersDoNotForget(t *testing.T) {
	if os.Getenv("ETCD") == "1" {
		t.Skip("SKIPPED: etcd does not repair itself")
	}
	subject := harness.Subject(t)
	c := start(t, Options{Programs: []string{subject, subject, subject}, Direct: true, Environment: func(string) []string { return repairSettings }})
	d := &decay{siege: siege{t: t, c: c, random: rand.New(rand.NewPCG(1, 1))}}
	behind, damaged := c.Members[0], c.Members[1:]
	d.must(behind.Stop())
	_, err := d.leader()
	d.must(err)
	ctx, cancel := context.WithTimeout(context.Background(), 3*recovery)
	defer cancel()
	for err = errors.New("not tried"); err != nil && ctx.Err() == nil; {
		_, err = damaged[0].Client().Put(ctx, "acknowledged", "yes")
	}
	d.must(err)
	for _, m := range damaged {
		d.must(m.End(syscall.SIGKILL))
	}
	for _, m := range damaged {
		for _, on := range []target{database, {"log", segment.pattern, 0}} {
			_, err := inflict(m.DataDir, on, deleted, d.random)
			d.must(err)
		}
	}
	logged := len(d.logOf(behind))
	for _, m := range c.Members {
		m.Launch()
	}
	// They wait for another donor, and do not vote for this one.
	waits := func(i int) bool { return strings.Contains(d.logOf(damaged[i]), "waits for a healthy member") }
	for !waits(0) || !waits(1) || strings.Count(d.logOf(behind)[logged:], "became pre-candidate") < 4 {
		if strings.Contains(d.logOf(behind)[logged:], "elected leader") {
			t.Fatalf("there is a leader, although no member has the acknowledged write:\n%s", behind.Log())
		}
		if ctx.Err() != nil {
			t.Fatalf("the damaged members do not wait for a donor:\n%s", damaged[0].Log())
		}
		time.Sleep(50 * time.Millisecond)
	}
}
