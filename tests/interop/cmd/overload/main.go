// Overload is the pair of clients behind bench/overload. They are separate processes, so that the goroutines of the
// heavy client cannot delay the quiet one.
//
//	overload -connect host:port -client loader|retries|lists|watchers|lock -callers N -duration 20s
//	overload -connect host:port -client quiet -probe host:port,...
//
// Each prints "ready" when it is set up, starts at the first line on its standard input, and ends with a line of JSON.
// The quiet client takes the end of its input as the end of the overload.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var input = bufio.NewScanner(os.Stdin)

func main() {
	endpoint := flag.String("connect", "", "the member that gets the requests")
	name := flag.String("client", "", "quiet, or the kind of heavy client")
	probed := flag.String("probe", "", "the members whose /livez and /readyz the quiet client requests")
	callers := flag.Int("callers", 1, "how many calls, watchers or contenders the heavy client keeps open")
	duration := flag.Duration("duration", 20*time.Second, "how long the heavy client runs")
	flag.Parse()

	var result any
	switch load, known := workloads[*name]; {
	case *endpoint == "":
		log.Fatal("-connect is required")
	case *name == "quiet" && *probed != "":
		result = runQuiet(*endpoint, strings.Split(*probed, ","))
	case known:
		result = runHeavy(*endpoint, load, *callers, *duration)
	default:
		log.Fatal("-client must be loader, retries, lists, watchers, lock, or quiet together with -probe")
	}
	fmt.Println(string(must(json.Marshal(result))))
}

func awaitStart() {
	fmt.Println("ready")
	input.Scan()
}

func connect(endpoint string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, DialTimeout: time.Minute, Logger: zap.NewNop()}))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func ignoreValue[T any](_ T, err error) error { return err }
