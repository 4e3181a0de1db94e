// Plays hands and reads rejections with generated stubs, for the other tests.

package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"strings"
	"time"

	"github.com/google/uuid"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	razz "play/gen/razz/dealer/v1"
)

const chips = 10_000

// repeat repeats a call when the service cannot be reached or the answer is lost. The request_id stays the same, so the
// service never does anything twice.
func repeat(ctx context.Context, method string, request, answer interface{}, connection *grpc.ClientConn,
	call grpc.UnaryInvoker, options ...grpc.CallOption) error {
	for delay := 50 * time.Millisecond; ; delay *= 2 {
		err := call(ctx, method, request, answer, connection, options...)
		code := status.Code(err)
		if code != codes.Unavailable && code != codes.ResourceExhausted || delay > 5*time.Second {
			return err
		}
		time.Sleep(delay)
	}
}

type game struct {
	tables  razz.TableServiceClient
	wallets razz.WalletServiceClient
	dealer  razz.DealerServiceClient
	table   string
	players []string
}

// open makes a table and seats everybody.
func open(ctx context.Context, connection *grpc.ClientConn) *game {
	g := &game{
		tables:  razz.NewTableServiceClient(connection),
		wallets: razz.NewWalletServiceClient(connection),
		dealer:  razz.NewDealerServiceClient(connection),
		table:   uuid.NewString(),
	}
	settings := &razz.TableSettings{
		Stakes: &razz.Stakes{SmallBet: 20},
		Rules:  &razz.HouseRules{Preset: razz.RulesPreset_RULES_PRESET_FULL_TILT},
		Rake:   &razz.Rake{None: true},
	}
	must(g.tables.CreateTable(ctx, &razz.CreateTableRequest{TableId: g.table, Settings: settings, RequestId: "create"}))
	for _, name := range []string{"ann", "bob", "cleo"} {
		player := name + "-" + g.table
		g.players = append(g.players, player)
		must(g.wallets.Deposit(ctx, &razz.DepositRequest{PlayerId: player, Amount: chips, RequestId: "welcome"}))
		must(g.tables.TakeSeat(ctx, &razz.TakeSeatRequest{
			TableId: g.table, PlayerId: player, BuyIn: chips, RequestId: "seat-" + name,
		}))
	}
	return g
}

// look returns the hand as this player may see it.
func (g *game) look(ctx context.Context, player string) *razz.Hand {
	hand := must(g.tables.GetTable(ctx, &razz.GetTableRequest{TableId: g.table, AsPlayer: player})).Table.Hand
	for _, other := range hand.Players {
		isClosed := other.Status == razz.HandPlayerStatus_HAND_PLAYER_STATUS_IN ||
			other.Status == razz.HandPlayerStatus_HAND_PLAYER_STATUS_FOLDED
		isHidden := strings.Contains(strings.Join(other.Cards, " "), "??")
		check(!isClosed || isHidden == (other.PlayerId != player), other)
	}
	return hand
}

func (g *game) act(ctx context.Context, hand *razz.Hand, player string) error {
	legal := hand.Turn.LegalActions
	_, err := g.dealer.Act(ctx, &razz.ActRequest{
		HandId: hand.HandId, PlayerId: player, Action: legal[rand.Intn(len(legal))].Action,
		ExpectedSeq: hand.Seq, RequestId: fmt.Sprintf("act-%d", hand.Seq),
	})
	return err
}

// play deals a hand. Everybody looks again and again, and acts when it is their turn.
func (g *game) play(ctx context.Context, number int32) string {
	hand := must(g.dealer.Deal(ctx, &razz.DealRequest{
		TableId: g.table, HandNumber: number, RequestId: fmt.Sprintf("deal-%d", number),
	})).Hand
	for _, player := range g.players {
		if player != hand.Turn.PlayerId {
			early := refusal(g.act(ctx, hand, player))
			check(early.info.Reason == "NOT_YOUR_TURN" && proto.Equal(early.turn, hand.Turn), early)
		}
	}
	for hand.Turn != nil {
		for _, player := range g.players {
			hand = g.look(ctx, player)
			if hand.GetTurn().GetPlayerId() == player {
				check(g.act(ctx, hand, player) == nil, hand)
			}
		}
	}
	return hand.Result
}

// refused says why a call was refused: the reason, all wrong fields, and what Act would accept.
type refused struct {
	info   *errdetails.ErrorInfo
	fields []string
	turn   *razz.Turn
}

func refusal(err error) refused {
	found := refused{info: &errdetails.ErrorInfo{}}
	for _, detail := range status.Convert(err).Details() {
		switch detail := detail.(type) {
		case *errdetails.ErrorInfo:
			found.info = detail
		case *errdetails.BadRequest:
			for _, violation := range detail.FieldViolations {
				found.fields = append(found.fields, violation.Field)
			}
		case *razz.Turn:
			found.turn = detail
		}
	}
	return found
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func check(isRight bool, what interface{}) {
	if !isRight {
		log.Fatalf("this is wrong: %v", what)
	}
}
