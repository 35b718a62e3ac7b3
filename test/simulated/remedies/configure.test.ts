/** Mistakes with a node's configuration, keys and backups. Each case has its own node, which has never run. */
import { describe } from "vitest";
import {
	configure,
	listenOn,
	openWithOwnNodes,
	START,
	STATUS,
	STOP,
} from "../../daemon/remedies/operators.ts";
import { type Case, followRemedies } from "../../daemon/remedies/remedy.ts";

const CONFIG = '"$ALTHING_DATA_DIR/node.yaml"';
const KEYSTORE = '"$ALTHING_DATA_DIR/keystore"';
const INIT = "althing init --organization North --loopback";
const LONG_NAME = "d".repeat(110);
const BACK_UP = "althing backup saved";
const MAKE_BACKUP = [START, STOP, BACK_UP];
const RESTORE = "althing restore saved --data-dir restored";
const RESTORED = "test -f restored/keystore";

const CONFIGURING: readonly Case[] = [
	{
		name: "a configuration without keys",
		before: [`rm ${KEYSTORE}`],
		mistake: START,
		code: "keystore.missing",
		remedy: (message) => [`${message.findCommand("start")} --detach`],
	},
	{
		name: "keys without a configuration",
		before: [`mv ${CONFIG} .`],
		mistake: START,
		code: "config.unreadable",
		remedy: (message) => [`mv node.yaml ${CONFIG}`, message.line],
	},
	{
		name: "a misspelled --config",
		before: [`mv ${CONFIG} north.yaml`],
		mistake: `${START} --config nort.yaml`,
		code: "config.unreadable",
		remedy: (message) => [`${message.findCommand("start", { FILE: "north.yaml" })} --detach`],
	},
	{
		name: "init for a node that has keys but no configuration",
		before: [`mv ${CONFIG} .`],
		mistake: INIT,
		code: "keystore.exists",
		remedy: (message) => [
			`mv ${message.find("node.yaml")} ${CONFIG}`,
			`${message.findCommand("start")} --detach`,
		],
	},
	{
		name: "a keystore that was moved after the node had run",
		before: [START, STOP, `mv ${KEYSTORE} .`],
		mistake: START,
		code: "keystore.missing",
		remedy: (message) => [`mv keystore ${KEYSTORE}`, message.line],
	},
	{
		name: "a new data directory with a long path",
		mistake: `${INIT} --data-dir ${LONG_NAME}`,
		code: "rpc.socket_path_too_long",
		remedy: (message) => [message.addFlag("--data-dir", "short")],
		check: "test -f short/keystore",
	},
	{
		name: "a data directory that was moved to a long path",
		before: [`mv "$ALTHING_DATA_DIR" ${LONG_NAME}`],
		mistake: `${START} --data-dir ${LONG_NAME}`,
		code: "rpc.socket_path_too_long",
		remedy: (message) => [
			(shell) =>
				shell.setKey(`${LONG_NAME}/node.yaml`, message.find("rpc.socket"), `${shell.folder}/rpc.sock`),
			message.line,
		],
		check: `${STATUS} --data-dir ${LONG_NAME}`,
	},
	{
		name: "an admin socket in a folder that others can access",
		before: ["mkdir -m 755 run", (shell) => configure(shell, "rpc.socket", `${shell.folder}/run/rpc.sock`)],
		mistake: START,
		code: "rpc.socket_directory_open",
		remedy: (message) => [message.match(/chmod \d+ \S+/), message.line],
	},
	{
		name: "an admin port for other machines without TLS",
		before: [(shell) => configure(shell, "rpc.http", { host: "0.0.0.0", port: 0 })],
		mistake: START,
		code: "config.invalid",
		remedy: (message) => [
			(shell) => configure(shell, "rpc.http.host", message.find("127.0.0.1")),
			message.line,
		],
	},
	{
		name: "a listen address that is not a multiaddr",
		before: [(shell) => configure(shell, "network.listen", ["127.0.0.1:4001"])],
		mistake: START,
		code: "config.invalid",
		remedy: (message) => [listenOn("127.0.0.1", message.find("network.listen")), message.line],
	},
	{
		name: "a misspelled technique",
		mistake: `${START} --allow-technique studies`,
		code: "config.invalid",
		remedy: (message) => [message.correct("studies", "study")],
	},
	{
		name: "a damaged token file",
		before: [START, STOP, 'echo "{" > "$ALTHING_DATA_DIR/rpc-tokens.json"'],
		mistake: START,
		code: "token.corrupt_store",
		remedy: (message) => [`rm ${message.match(/\/\S+rpc-tokens\.json/)}`, message.line],
	},
	{
		name: "changing the passphrase without a new one",
		before: ["umask 077; echo another > new"],
		mistake: "althing passphrase change",
		code: "keystore.no_passphrase",
		remedy: (message) => [message.addFlag("--new-passphrase-file", "new")],
		check: `${START} --passphrase-file new`,
	},
	{
		name: "changing the passphrase of a linked keystore",
		before: [`mkdir -m 700 vault; mv ${KEYSTORE} vault; ln -s "$PWD/vault/keystore" ${KEYSTORE}`],
		mistake: "ALTHING_NEW_PASSPHRASE=another althing passphrase change",
		code: "keystore.linked",
		remedy: (message) => [message.addFlag("--data-dir", "vault")],
		check: `ALTHING_PASSPHRASE=another ${START}`,
	},
];

const BACKING_UP: readonly Case[] = [
	{
		name: "backing up a node that has never run",
		mistake: BACK_UP,
		code: "backup.nothing_there",
		remedy: (message) => [`${message.findCommand("start")} --detach`, message.line],
		check: "test -f saved/backup.json",
	},
	{
		name: "backing up into an existing folder",
		before: [START, "mkdir saved"],
		mistake: BACK_UP,
		code: "backup.exists",
		remedy: (message) => [`${message.line}/monday`],
		check: "test -f saved/monday/backup.json",
	},
	{
		name: "restoring over a node",
		before: MAKE_BACKUP,
		mistake: "althing restore saved",
		code: "backup.not_empty",
		remedy: (message) => [message.addFlag("--data-dir", "restored")],
	},
	{
		name: "restoring an incomplete copy",
		before: [...MAKE_BACKUP, "cp -r saved original; rm saved/sealed/journal"],
		mistake: RESTORE,
		code: "backup.damaged",
		remedy: (message) => ["rm -r saved; cp -r original saved", message.line],
	},
	{
		name: "restoring with another passphrase",
		before: MAKE_BACKUP,
		mistake: `ALTHING_PASSPHRASE=later ${RESTORE}`,
		code: "keystore.wrong_passphrase",
		remedy: () => [RESTORE],
	},
	{
		name: "starting after an interrupted restore",
		before: [...MAKE_BACKUP, "mkdir -p restored/restore-unfinished"],
		mistake: `${START} --data-dir restored`,
		code: "lifecycle.data_directory",
		remedy: (message) => [`${message.findCommand("restore")} saved --data-dir restored`, message.line],
	},
	{
		name: "--wait without --start",
		before: MAKE_BACKUP,
		mistake: `${RESTORE} --wait 60`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--start")],
	},
];

const openNorth = () => openWithOwnNodes("North");

describe("configuring a node", () =>
	followRemedies(
		CONFIGURING.map((one) => ({ check: STATUS, ...one })),
		openNorth,
	));

describe("backing up and restoring", () =>
	followRemedies(
		BACKING_UP.map((one) => ({ check: RESTORED, ...one })),
		openNorth,
	));
