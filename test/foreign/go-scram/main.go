// Logs in with xdg-go/scram over the Connect protocol, and prints the principal that the token belongs to.
//
// Usage: PASSWORD=... login URL CA_FILE USER
package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"

	"github.com/xdg-go/scram"
)

type response struct {
	AuthData       []byte
	ConversationID string
	SessionToken   string
	Principal      string
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func call(client *http.Client, method string, body map[string]any, token string) (result response) {
	url := os.Args[1] + "/rustmq.client.AuthService/" + method
	request := must(http.NewRequest("POST", url, bytes.NewReader(must(json.Marshal(body)))))
	request.Header.Set("content-type", "application/json")
	request.Header.Set("connect-protocol-version", "1")
	if token != "" {
		request.Header.Set("authorization", "Bearer "+token)
	}
	reply := must(client.Do(request))
	defer reply.Body.Close()
	text := must(io.ReadAll(reply.Body))
	if reply.StatusCode != http.StatusOK {
		log.Fatalf("%s: %s", reply.Status, text)
	}
	if err := json.Unmarshal(text, &result); err != nil {
		log.Fatal(err)
	}
	return result
}

func main() {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(os.Args[2])))
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}

	conversation := must(scram.SHA256.NewClient(os.Args[3], os.Getenv("PASSWORD"), "")).NewConversation()
	var last response
	for message := must(conversation.Step("")); !conversation.Done(); message = must(conversation.Step(string(last.AuthData))) {
		body := map[string]any{"mechanism": "SCRAM-SHA-256", "authData": []byte(message), "conversationId": last.ConversationID}
		last = call(client, "Authenticate", body, "")
	}
	os.Stdout.Write(must(json.Marshal(call(client, "WhoAmI", map[string]any{}, last.SessionToken).Principal)))
}
