// Go's own packages for transparency logs check the log of a dealer. They share no code with it.
//
// RAZZ_ADDRESS is the dealer, LOG_KEY_FILE the key of its log, and RAZZ_DEALER the program.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	razz "play/gen/razz/dealer/v1"
)

// The dealer stores a hash for each 256 leaves. Proofs must cross several of those.
const deposits = 600

// The deposits are spread evenly before this many hands.
const hands = 5

func readKey(path string) string {
	return strings.TrimSuffix(string(must(os.ReadFile(path))), "\n")
}

func dealerPrints(arguments ...string) string {
	command := exec.Command(os.Getenv("RAZZ_DEALER"), arguments...)
	command.Env = []string{}
	return string(must(command.Output()))
}

// auditor has the verifier key, and the leaves that it has read from the feed.
type auditor struct {
	ctx    context.Context
	log    razz.LogServiceClient
	feed   razz.LogService_WatchLogClient
	key    note.Verifier
	leaves [][]byte
	hashes []tlog.Hash
}

func (a *auditor) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	var found []tlog.Hash
	for _, index := range indexes {
		found = append(found, a.hashes[index])
	}
	return found, nil
}

// read follows the feed until it has this many leaves.
func (a *auditor) read(size int64) {
	for int64(len(a.leaves)) < size {
		for _, entry := range must(a.feed.Recv()).Entries {
			check(entry.Index == int64(len(a.leaves)), entry)
			a.leaves = append(a.leaves, entry.Leaf)
			a.hashes = append(a.hashes, must(tlog.StoredHashes(entry.Index, entry.Leaf, a))...)
		}
	}
}

// open checks the signature of a checkpoint, and that the feed has the same root. tlog.ParseTree is only for Go's log.
func (a *auditor) open(checkpoint string) tlog.Tree {
	lines := strings.Split(must(note.Open([]byte(checkpoint), note.VerifierList(a.key))).Text, "\n")
	check(len(lines) == 4 && lines[0] == a.key.Name(), checkpoint)
	tree := tlog.Tree{N: must(strconv.ParseInt(lines[1], 10, 64)), Hash: must(tlog.ParseHash(lines[2]))}
	a.read(tree.N)
	// tlog.TreeHash of old versions gives zeros for an empty tree.
	check(tree.N == 0 || tree.Hash == must(tlog.TreeHash(tree.N, a)), checkpoint)
	return tree
}

// awaitHand waits until the log has signed this hand, and returns its index and its id.
func (a *auditor) awaitHand(table string, number byte) (int64, string) {
	tableID := uuid.MustParse(table)
	start := append(append([]byte{'E', 16}, tableID[:]...), 0, 0, 0, 0, 0, 0, 0, number)
	for ; ; time.Sleep(50 * time.Millisecond) {
		signed := a.open(must(a.log.GetCheckpoint(a.ctx, &razz.GetCheckpointRequest{})).Checkpoint)
		for index, leaf := range a.leaves[:signed.N] {
			if bytes.HasPrefix(leaf, start) {
				return int64(index), must(uuid.FromBytes(leaf[len(start)+32:])).String()
			}
		}
	}
}

// checkInclusion checks the tlog-proof in the evidence of a hand.
func (a *auditor) checkInclusion(index int64, hand string) {
	var evidence struct{ Ended string }
	file := must(a.log.GetEvidence(a.ctx, &razz.GetEvidenceRequest{HandId: hand})).Evidence
	check(json.Unmarshal([]byte(file), &evidence) == nil, file)
	path, checkpoint, _ := strings.Cut(evidence.Ended, "\n\n")
	lines := strings.Split(path, "\n")
	check(lines[0] == "c2sp.org/tlog-proof@v1" && lines[1] == fmt.Sprint("index ", index), path)
	var proof tlog.RecordProof
	for _, line := range lines[2:] {
		proof = append(proof, must(tlog.ParseHash(line)))
	}
	tree := a.open(checkpoint)
	check(tlog.CheckRecord(proof, tree.N, tree.Hash, index, tlog.RecordHash(a.leaves[index])) == nil, path)
	check(tlog.CheckRecord(proof, tree.N, tree.Hash, index, tlog.RecordHash(a.leaves[index-1])) != nil, path)
}

// checkConsistency checks the proof from an earlier size to the latest checkpoint.
func (a *auditor) checkConsistency(size int64) {
	answer := must(a.log.GetCheckpoint(a.ctx, &razz.GetCheckpointRequest{OldSize: size}))
	var proof tlog.TreeProof
	for _, hash := range answer.ConsistencyProof {
		check(len(hash) == tlog.HashSize, answer)
		proof = append(proof, *(*tlog.Hash)(hash))
	}
	tree, old := a.open(answer.Checkpoint), must(tlog.TreeHash(size, a))
	check(answer.Size == tree.N && tlog.CheckTree(proof, tree.N, tree.Hash, size, old) == nil, answer)
	old[0] ^= 1
	check(tlog.CheckTree(proof, tree.N, tree.Hash, size, old) != nil, answer)
}

func TestLog(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	address, keyFile := os.Getenv("RAZZ_ADDRESS"), os.Getenv("LOG_KEY_FILE")
	connection := must(connect(address))
	defer connection.Close()
	a := &auditor{ctx: ctx, log: razz.NewLogServiceClient(connection)}
	a.key = must(note.NewVerifier(readKey(keyFile + ".pub")))
	a.feed = must(a.log.WatchLog(ctx, &razz.WatchLogRequest{}))

	g := open(ctx, connection)
	played := map[int64]string{}
	for number := byte(1); number <= hands; number++ {
		for count := 0; count < deposits/hands; count++ {
			must(g.wallets.Deposit(ctx, &razz.DepositRequest{
				PlayerId: g.players[0], Amount: 1, RequestId: uuid.NewString(),
			}))
		}
		g.play(ctx, int32(number))
		index, hand := a.awaitHand(g.table, number)
		played[index] = hand
		// The earlier hands have other proofs in the larger tree.
		for index, hand := range played {
			a.checkInclusion(index, hand)
		}
	}

	checkpoint := dealerPrints("tlog", "checkpoint", "--connect", address)
	latest := a.open(checkpoint)
	check(latest.N > deposits, latest)
	for size := int64(1); size <= latest.N; size++ {
		a.checkConsistency(size)
	}

	// Ed25519 is deterministic, so Go signs the very same note with the dealer's key file.
	text := must(note.Open([]byte(checkpoint), note.VerifierList(a.key))).Text
	signed := must(note.Sign(&note.Note{Text: text}, must(note.NewSigner(readKey(keyFile)))))
	check(string(signed) == checkpoint, string(signed))
}

func TestNewKey(t *testing.T) {
	const name = "poker.example/razz/1"
	path := filepath.Join(t.TempDir(), "log.key")
	printed := dealerPrints("tlog", "new-key", path, "--name", name)
	verifier := must(note.NewVerifier(strings.TrimSuffix(printed, "\n")))
	signed := must(note.Sign(&note.Note{Text: "a text\n"}, must(note.NewSigner(readKey(path)))))
	check(must(note.Open(signed, note.VerifierList(verifier))).Sigs[0].Name == name, string(signed))
}
