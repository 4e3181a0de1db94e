<?php

// Uses OpenAPI Generator's PHP client. ../test_generators.py describes the commands.

use OpenAPI\Client\{Api, ApiException, Configuration, Model, ObjectSerializer};

// Debian's Guzzle and this loader take the place of Composer.
require 'GuzzleHttp/autoload.php';
spl_autoload_register(function ($class) {
    if (str_starts_with($class, 'OpenAPI\\Client\\')) {
        require strtr($class, ['OpenAPI\\Client' => 'razz/lib', '\\' => '/']) . '.php';
    }
});

if ($argv[1] === 'copy') {
    $parse = fn ($sample) => ObjectSerializer::deserialize($sample->body, "\\OpenAPI\\Client\\Model\\$sample->schema");
    echo json_encode(array_map($parse, json_decode(stream_get_contents(STDIN))));
    exit;
}

$config = (new Configuration())->setHost($argv[2]);
$tables = new Api\TableServiceApi(config: $config);
$wallets = new Api\WalletServiceApi(config: $config);
$dealer = new Api\DealerServiceApi(config: $config);

$table = ['table_id' => '6f1c2a34-5b6d-4e7f-8a9b-0c1d2e3f4a5b'];
$settings = new Model\TableSettingsInput([
    'stakes' => new Model\StakesInput(['small_bet' => '20']),
    'rake' => new Model\RakeInput(['none' => true]),
    'rules' => new Model\HouseRulesInput(['preset' => 'RULES_PRESET_FULL_TILT']),
    'time_to_act' => '600s',
]);
$tables->createTable(new Model\CreateTableRequest($table + ['settings' => $settings, 'request_id' => 'create']));
foreach (['ann', 'bob'] as $name) {
    $deposit = new Model\DepositRequest(['player_id' => $name, 'amount' => '1000000000000', 'request_id' => 'pay']);
    $balance = $wallets->deposit($deposit)->getWallet()->getBalance();
    $seat = new Model\TakeSeatRequest($table + ['player_id' => $name, 'buy_in' => $balance, 'request_id' => $name]);
    $tables->takeSeat($seat);
}

// PHP must send this empty request as {}, not as [].
$tables->listTables(new Model\ListTablesRequest());
// A request or response without fields has no model.
(new Api\ReportServiceApi(config: $config))->rebuildReports(new stdClass());

$hand = $dealer->deal(new Model\DealRequest($table + ['hand_number' => 1, 'request_id' => 'deal']))->getHand();
while ($turn = $hand->getTurn()) {
    $actions = $turn->getLegalActions();
    $hand = $dealer->act(new Model\ActRequest([
        'hand_id' => $hand->getHandId(),
        'player_id' => $turn->getPlayerId(),
        'action' => end($actions)->getAction(),
        'expected_seq' => $hand->getSeq(),
        'request_id' => "act-{$hand->getSeq()}",
    ]))->getHand();
}
echo $hand->getStatus(), "\n";

try {
    $wallets->withdraw(new Model\WithdrawRequest(['player_id' => 'ann', 'amount' => '5', 'request_id' => 'overdraw']));
} catch (ApiException $error) {
    $reason = $error->getResponseHeaders()['razz-reason'][0];
    $body = $error->getResponseObject();
    echo "$reason {$body->getCode()} {$body->getDetails()[0]->getDebug()['domain']}\n";
}
