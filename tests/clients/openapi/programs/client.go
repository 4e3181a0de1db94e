// Uses OpenAPI Generator's Go client. ../test_generators.py describes the commands.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"reflect"

	razz "client/razz"
)

const table = "6f1c2a34-5b6d-4e7f-8a9b-0c1d2e3f4a5b"

// A value of each model, by the name of its schema. The test writes the file that fills this map.
var models = map[string]any{}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](body T, _ *http.Response, err error) T {
	check(err)
	return body
}

func play(url string) {
	ctx := context.Background()
	config := razz.NewConfiguration()
	config.Servers[0].URL = url
	client := razz.NewAPIClient(config)
	tables, wallets, dealer := client.TableServiceAPI, client.WalletServiceAPI, client.DealerServiceAPI

	settings := razz.TableSettingsInput{
		Stakes:    &razz.StakesInput{SmallBet: razz.PtrString("20")},
		Rake:      &razz.RakeInput{None: razz.PtrBool(true)},
		Rules:     &razz.HouseRulesInput{Preset: razz.PtrString(string(razz.RULES_PRESET_FULL_TILT))},
		TimeToAct: razz.PtrString("600s"),
	}
	must(tables.CreateTable(ctx).CreateTableRequest(*razz.NewCreateTableRequest(table, settings, "create")).Execute())
	for _, name := range []string{"ann", "bob"} {
		deposit := razz.NewDepositRequest(name, "1000000000000", "pay")
		balance := must(wallets.Deposit(ctx).DepositRequest(*deposit).Execute()).Wallet.Balance
		must(tables.TakeSeat(ctx).TakeSeatRequest(*razz.NewTakeSeatRequest(table, name, balance, name)).Execute())
	}

	// A request or response without fields has no model.
	must(client.ReportServiceAPI.RebuildReports(ctx).Body(map[string]any{}).Execute())

	hand := must(dealer.Deal(ctx).DealRequest(*razz.NewDealRequest(table, 1, "deal")).Execute()).Hand
	for hand.Turn != nil {
		action := hand.Turn.LegalActions[len(hand.Turn.LegalActions)-1].Action
		request := razz.NewActRequest(hand.HandId, hand.Turn.PlayerId, action, hand.Seq, fmt.Sprint("act-", hand.Seq))
		hand = must(dealer.Act(ctx).ActRequest(*request).Execute()).Hand
	}
	fmt.Println(hand.Status)

	withdrawal := razz.NewWithdrawRequest("ann", "5", "overdraw")
	_, response, err := wallets.Withdraw(ctx).WithdrawRequest(*withdrawal).Execute()
	body := err.(*razz.GenericOpenAPIError).Model().(razz.ErrorBody)
	fmt.Println(response.Header.Get("razz-reason"), body.Code, body.Details[0].Debug["domain"])
}

func copyBodies() {
	var samples []struct {
		Schema string
		Body   json.RawMessage
	}
	check(json.NewDecoder(os.Stdin).Decode(&samples))

	copies := make([]any, len(samples))
	for i, sample := range samples {
		copies[i] = reflect.New(reflect.TypeOf(models[sample.Schema])).Interface()
		check(json.Unmarshal(sample.Body, copies[i]))
	}
	check(json.NewEncoder(os.Stdout).Encode(copies))
}

func main() {
	if os.Args[1] == "play" {
		play(os.Args[2])
	} else {
		copyBodies()
	}
}
