// Command user uses a cluster as an application does, with whichever version of etcd's client it is built with.
// tests/clients tells it what to do: each line of its input is an order, and gets one line that begins with "ok" or "error".
//
// The files *.mod name the older clients: go build -modfile 3.5.0.mod main.go client.go
package main

import (
	"bufio"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"time"
)

var (
	endpoints = flag.String("endpoints", "", "URLs, separated by commas")
	prefix    = flag.String("prefix", "", "begins all keys")
	cert      = flag.String("cert", "", "turns TLS on; SSL_CERT_FILE names the authority")
	key       = flag.String("key", "", "the key of -cert")
	rewatch   = flag.Bool("rewatch", false, "watch anew if the client gives up a watch, as it does when a proxy cancels the call")
	discover  = flag.Duration("discover", 0, "how often the endpoints are taken from the member list; 0 is never")
)

type user struct {
	client  *client
	lockKey string

	mutex   sync.Mutex
	watched []string
}

func connect() (*client, error) {
	settings := config{
		Endpoints:            strings.Split(*endpoints, ","),
		AutoSyncInterval:     *discover,
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: time.Minute,
	}
	if *cert != "" {
		pair, err := tls.LoadX509KeyPair(*cert, *key)
		if err != nil {
			return nil, err
		}
		settings.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
		settings.PermitWithoutStream = true // etcd allows this only with TLS
	}
	return newClient(settings)
}

func (u *user) watch() {
	for next, again := int64(1), true; again; again = *rewatch {
		for response := range u.client.Watch(context.Background(), *prefix+"numbers/", withPrefix(), withRev(next)) {
			u.mutex.Lock()
			for _, event := range response.Events {
				u.watched = append(u.watched, string(event.Kv.Value))
				next = event.Kv.ModRevision + 1
			}
			u.mutex.Unlock()
		}
		log.Print("the watch has ended")
		time.Sleep(time.Second)
	}
}

// write creates the key of a number, unless an earlier attempt has.
func (u *user) write(ctx context.Context, number string) error {
	key := *prefix + "numbers/" + number
	_, err := u.client.Txn(ctx).If(compare(version(key), "=", 0)).Then(opPut(key, number)).Commit()
	return err
}

func (u *user) stored(ctx context.Context) (numbers []string, err error) {
	response, err := u.client.Get(ctx, *prefix+"numbers/", withPrefix())
	if err != nil {
		return nil, err
	}
	for _, pair := range response.Kvs {
		numbers = append(numbers, string(pair.Value))
	}
	return numbers, nil
}

// holdLock takes the lock the first time. Later it checks that the session has kept it.
func (u *user) holdLock(ctx context.Context) error {
	if u.lockKey != "" {
		response, err := u.client.Get(ctx, u.lockKey)
		if err == nil && response.Count != 1 {
			return errors.New("the lock is lost")
		}
		return err
	}
	session, err := newSession(u.client)
	if err != nil {
		return err
	}
	lock := newMutex(session, *prefix+"lock")
	if err := lock.Lock(ctx); err != nil {
		return err
	}
	u.lockKey = lock.Key()
	return nil
}

func (u *user) moveLargeValue(ctx context.Context) error {
	value := strings.Repeat("large", 280_000)
	if _, err := u.client.Put(ctx, *prefix+"large", value); err != nil {
		return err
	}
	response, err := u.client.Get(ctx, *prefix+"large")
	if err == nil && (response.Count != 1 || string(response.Kvs[0].Value) != value) {
		return errors.New("the large value has changed")
	}
	return err
}

func (u *user) askStatus(ctx context.Context) error {
	for _, endpoint := range u.client.Endpoints() {
		status, err := u.client.Status(ctx, endpoint)
		if err != nil {
			return err
		}
		if status.IsLearner {
			return fmt.Errorf("the endpoint %s is a learner", endpoint)
		}
	}
	return nil
}

func (u *user) readSnapshot(ctx context.Context) error {
	stream, err := u.client.Snapshot(ctx)
	if err != nil {
		return err
	}
	defer stream.Close()
	all, err := io.ReadAll(stream)
	end := len(all) - sha256.Size
	if err == nil && (end < 0 || sha256.Sum256(all[:end]) != [sha256.Size]byte(all[end:])) {
		return errors.New("the snapshot does not match its checksum")
	}
	return err
}

func (u *user) obey(order, argument string) ([]string, error) {
	limit := time.Minute
	if order == "write" {
		limit = 5 * time.Second
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	switch order {
	case "write":
		return nil, u.write(ctx, argument)
	case "stored":
		return u.stored(ctx)
	case "watched":
		u.mutex.Lock()
		defer u.mutex.Unlock()
		return u.watched, nil
	case "tour":
		return nil, errors.Join(u.holdLock(ctx), u.moveLargeValue(ctx), u.askStatus(ctx), u.readSnapshot(ctx))
	}
	return nil, fmt.Errorf("unknown order %q", order)
}

func main() {
	flag.Parse()
	busy, err := connect()
	if err != nil {
		log.Fatal(err)
	}
	// This client makes no call, so its pings are all that a member gets from it.
	idle, err := connect()
	if err != nil {
		log.Fatal(err)
	}
	defer idle.Close()
	u := &user{client: busy}
	go u.watch()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		order, argument, _ := strings.Cut(input.Text(), " ")
		if answer, err := u.obey(order, argument); err != nil {
			fmt.Printf("error %q\n", err)
		} else {
			fmt.Println("ok", strings.Join(answer, " "))
		}
	}
}
