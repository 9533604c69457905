package access

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/grpc/status"

	"etcdpp.test/interop/harness"
)

const loginFailed = "etcdserver: authentication failed, invalid user ID or password"

// etcd makes and checks its tokens with the library that this test uses.
func TestEveryAlgorithmOfJWTWorksBothWays(t *testing.T) {
	long := must(rsa.GenerateKey(rand.Reader, 2048))
	_, edwards, _ := ed25519.GenerateKey(rand.Reader)
	keys := map[string]crypto.Signer{"EdDSA": edwards}
	for bits, curve := range map[string]elliptic.Curve{"256": elliptic.P256(), "384": elliptic.P384(), "512": elliptic.P521()} {
		keys["HS"+bits], keys["RS"+bits], keys["PS"+bits], keys["ES"+bits] = nil, long, long, must(ecdsa.GenerateKey(curve, rand.Reader))
	}
	for name, key := range keys {
		t.Run(name, func(t *testing.T) {
			var signing, verifying any = []byte(secret), []byte(secret)
			files := ",priv-key=" + writeFile(t, []byte(secret))
			if key != nil {
				signing, verifying = key, key.Public()
				private, public := pemOf("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))), pemOf("PUBLIC KEY", must(x509.MarshalPKIXPublicKey(verifying)))
				switch name { // the older forms of files
				case "RS384":
					private, public = pemOf("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(long)), pemOf("RSA PUBLIC KEY", x509.MarshalPKCS1PublicKey(&long.PublicKey))
				case "ES384":
					private = pemOf("EC PRIVATE KEY", must(x509.MarshalECPrivateKey(key.(*ecdsa.PrivateKey))))
				}
				files = ",priv-key=" + writeFile(t, private) + ",pub-key=" + writeFile(t, public)
			}
			c := guarded(t, 1, "--auth-token=jwt,ttl=10m,sign-method="+name+files)
			claims := jwt.MapClaims{}
			must(jwt.ParseWithClaims(c.token("root"), claims, func(*jwt.Token) (any, error) { return verifying, nil }, jwt.WithValidMethods([]string{name})))
			if left := time.Until(must(claims.GetExpirationTime()).Time); claims["username"] != "root" || left < 5*time.Minute || left > 10*time.Minute {
				t.Errorf("the claims are %v", claims)
			}
			theirs := c.with(must(jwt.NewWithClaims(jwt.GetSigningMethod(name), claims).SignedString(signing)))
			if _, reason := c.watch(theirs, "k", ""); reason != "" {
				t.Error(reason)
			}
			allowed(t)(c.Put(theirs, putOf("k", 0)))
		})
	}
}

func TestMemberWithOnlyAPublicKeyRefusesLoginsAndForgedAlgorithms(t *testing.T) {
	own := authority.Issue("signer")
	public := pemOf("CERTIFICATE", own.Leaf.Raw)
	c := startCluster(t, []string{harness.Subject(t)}, "--auth-token=jwt,sign-method=ES256,pub-key="+writeFile(t, public))
	c.addRoot()
	refused(t, "auth: token signing attempted with verify-only key")(c.Authenticate(c.nobody, &pb.AuthenticateRequest{Name: "root", Password: password}))
	by := func(method jwt.SigningMethod, key any) (any, error) {
		token := must(jwt.NewWithClaims(method, jwt.MapClaims{"username": "root", "revision": 3}).SignedString(key))
		return c.Put(c.with(token), putOf("k", 0))
	}
	allowed(t)(by(jwt.SigningMethodES256, own.PrivateKey))
	refused(t, invalidToken)(by(jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType))
	refused(t, invalidToken)(by(jwt.SigningMethodHS256, public))
}

func TestWithoutTokensOnlyCertificatesNameUsers(t *testing.T) {
	c := startCluster(t, []string{harness.Subject(t)}, "--auth-token=")
	c.addRoot()
	refused(t, loginFailed)(c.Authenticate(c.nobody, &pb.AuthenticateRequest{Name: "root", Password: password}))
	allowed(t)(pb.NewKVClient(c.connectAs(t, authority.Issue("root"))).Put(c.nobody, putOf("k", 0)))
}

func TestBadTokenOptionsEndTheStart(t *testing.T) {
	for option, reason := range map[string]string{
		"magic": "no kind of token", "jwt,sign-method=none": "is none of HS256", "jwt,sign-method=RS256,priv-key=/nonexistent": "/nonexistent",
	} {
		contains(t, failedStart(t, harness.Options{Flags: []string{"--auth-token=" + option}}), "--auth-token", reason)
	}
}

func TestTokensEndWithTheirTimeOrWithAuthentication(t *testing.T) {
	c := guarded(t, 1)
	must(c.AuthDisable(c.root, &pb.AuthDisableRequest{}))
	allowed(t)(c.Put(c.with("ignored"), putOf("k", 0)))
	must(c.AuthEnable(c.nobody, &pb.AuthEnableRequest{}))
	refused(t, invalidToken)(c.Put(c.root, putOf("k", 0)))

	c = startCluster(t, []string{harness.Subject(t)}, "--auth-token-ttl=1")
	c.addRoot()
	root := c.as("root")
	time.Sleep(1100 * time.Millisecond)
	refused(t, invalidToken)(c.Put(root, putOf("k", 0)))
}

func TestTokensAndPasswordsHoldAtMembersOfBothKinds(t *testing.T) {
	for _, flag := range []string{"--auth-token=simple", jwtFlag(t)} {
		c := startCluster(t, []string{harness.Subject(t), harness.Reference(t)}, flag)
		c.enable()
		for i, m := range c.members {
			other, word := c.members[1-i], strings.Repeat("ü", 36-i)
			must(m.UserChangePassword(c.root, &pb.AuthUserChangePasswordRequest{Name: "root", Password: word}))
			refused(t, loginFailed)(other.Authenticate(c.nobody, &pb.AuthenticateRequest{Name: "root", Password: password}))
			c.root = c.with(must(other.Authenticate(c.nobody, &pb.AuthenticateRequest{Name: "root", Password: word})).Token)
			allowed(t)(m.Range(c.root, span("k", "")))
			allowed(t)(m.Put(c.root, putOf("k", 0)))
		}
	}
}

func TestPasswordsAndNamesAtTheirLimits(t *testing.T) {
	c := guarded(t, 1)
	c.addUser("ann")
	change := func(word, hash string) (any, error) {
		return c.UserChangePassword(c.root, &pb.AuthUserChangePasswordRequest{Name: "ann", Password: word, HashedPassword: base64.StdEncoding.EncodeToString([]byte(hash))})
	}
	login := func(word string) (any, error) {
		return c.Authenticate(c.nobody, &pb.AuthenticateRequest{Name: "ann", Password: word})
	}
	longest := strings.Repeat("x", 72)
	refused(t, "bcrypt: password length exceeds 72 bytes")(change(longest+"x", ""))
	refused(t, "bcrypt: a password must not contain a zero byte")(change("a\x00b", ""))
	allowed(t)(change(longest, ""))
	refused(t, loginFailed)(login(password)) // which the login cache has seen
	allowed(t)(login(longest + strings.Repeat("y", 1000)))
	allowed(t)(change("", string(must(bcrypt.GenerateFromPassword([]byte("brought along"), 4)))))
	allowed(t)(login("brought along"))
	allowed(t)(change("", ""))
	refused(t, loginFailed)(login(""))

	name := strings.Repeat("n", 32768)
	allowed(t)(c.RoleAdd(c.root, &pb.AuthRoleAddRequest{Name: name}))
	_, role := c.RoleAdd(c.root, &pb.AuthRoleAddRequest{Name: name + "n"})
	_, user := c.UserAdd(c.root, &pb.AuthUserAddRequest{Name: name + "n"})
	for _, err := range []error{role, user} {
		contains(t, status.Convert(err).Message(), "at most 32768")
	}
}
