/** Mistakes in `althing setup`, and in the flags that select a node. */
import { afterAll, beforeAll, describe } from "vitest";
import type { Fleet } from "../fleet.ts";
import {
	configure,
	endNodes,
	occupyPort,
	openShell,
	openWithOwnNodes,
	prepareNodes,
	STATUS,
} from "./operators.ts";
import { type Case, followRemedies } from "./remedy.ts";

const SETUP = "althing setup";
const SETUP_NEW = `${SETUP} --data-dir new`;
const CREATED = `${STATUS} --data-dir new`;
const NO_PASSPHRASE = "unset ALTHING_PASSPHRASE;";
const STORED = '"$ALTHING_DATA_DIR.passphrase"';

/** Cases that change nothing, and share a running node. */
const REPEATING: readonly Case[] = [
	{
		name: "a host name to listen on",
		mistake: `${SETUP} --listen localhost`,
		code: "usage.invalid",
		remedy: (message) => [message.line.replace("localhost", '127.0.0.1:"$PORT"')],
	},
	{
		name: "a long --wait",
		mistake: `${SETUP} --wait 600`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--wait", message.find("50"))],
	},
	{
		name: "--generate-passphrase with a passphrase",
		mistake: `${SETUP} --generate-passphrase`,
		code: "usage.invalid",
		remedy: (message) => [`unset ${message.find("ALTHING_PASSPHRASE")}; ${message.line}`],
	},
	{
		name: "selecting the node by its socket",
		mistake: `${SETUP} --socket "$ALTHING_DATA_DIR/rpc.sock"`,
		code: "usage.invalid",
		remedy: (message) => [`${SETUP} ${message.find("--data-dir")} "$ALTHING_DATA_DIR"`],
	},
	{
		name: "a misspelled token file",
		mistake: `${STATUS} --token-file "$ALTHING_DATA_DIR/admin.tokn"`,
		code: "rpc.not_running",
		remedy: (message) => [message.addFlag("--token-file", '"$ALTHING_DATA_DIR/admin.token"')],
	},
];

/** Cases with a stopped node of their own. */
const STARTING: readonly Case[] = [
	{
		name: "a new node without an organization",
		mistake: `${SETUP_NEW} --loopback`,
		code: "usage.missing_organization",
		remedy: (message) => [message.addFlag("--organization", "Harbor")],
		check: CREATED,
	},
	{
		name: "a new node without a passphrase",
		mistake: `${NO_PASSPHRASE} ${SETUP_NEW} --organization Harbor --loopback`,
		code: "usage.missing_passphrase",
		remedy: (message) => [message.addFlag("--generate-passphrase")],
		check: CREATED,
	},
	{
		name: "a new node on a port that is in use",
		before: [occupyPort],
		mistake: `${SETUP_NEW} --organization Harbor --listen 127.0.0.1:"$TAKEN"`,
		code: "network.port_taken",
		remedy: (message) => [message.addFlag("--listen", '127.0.0.1:"$PORT"')],
		check: CREATED,
	},
	{
		name: "a new node on a router's address",
		mistake: `${SETUP_NEW} --organization Harbor --listen 192.0.2.1:"$PORT"`,
		code: "network.cannot_listen",
		remedy: (message) => [
			`${message.addFlag("--listen", `${message.find("127.0.0.1")}:"$PORT"`)} ${message.find("--public-address")} 127.0.0.1`,
		],
		check: CREATED,
	},
	{
		name: "an existing node without its passphrase",
		before: ['umask 077; echo "$ALTHING_PASSPHRASE" > passphrase'],
		mistake: `${NO_PASSPHRASE} ${SETUP}`,
		code: "usage.missing_passphrase",
		remedy: (message) => [message.addFlag("--passphrase-file", "passphrase")],
	},
	{
		name: "a new passphrase for an existing node",
		before: [`umask 077; echo "$ALTHING_PASSPHRASE" > ${STORED}; echo another > new`],
		mistake: `${NO_PASSPHRASE} ${SETUP} --passphrase-file new`,
		code: "usage.contradicts_node",
		remedy: (message) => [
			`${NO_PASSPHRASE} ${message.findCommand("passphrase change")} --new-passphrase-file new`,
			message.line,
		],
	},
	{
		name: "a stored passphrase that is out of date",
		before: [`umask 077; echo earlier > ${STORED}`],
		mistake: SETUP,
		code: "usage.contradicts_node",
		remedy: (message) => [`echo "$ALTHING_PASSPHRASE" > ${message.match(/\/\S+\.passphrase/)}`, message.line],
	},
	{
		name: "a stored passphrase that is a link",
		before: [`touch elsewhere; ln -s "$PWD/elsewhere" ${STORED}`],
		mistake: SETUP,
		code: "usage.contradicts_node",
		remedy: (message) => [`mv ${message.match(/\/\S+\.passphrase/)} .`, message.line],
	},
	{
		name: "another name for an existing node",
		mistake: `${SETUP} --organization Northern`,
		code: "usage.contradicts_node",
		remedy: (message) => [
			(shell) => configure(shell, message.find("organization.name"), "Northern"),
			message.line,
		],
		check: `${STATUS} | grep Northern`,
	},
];

describe("repeating the setup", () => {
	let fleet: Fleet;
	beforeAll(async () => {
		fleet = await prepareNodes("North");
		await fleet.node(0).start();
	});
	afterAll(() => fleet && endNodes(fleet));

	followRemedies(REPEATING, () => openShell(fleet));
});

describe("setting up a node", () =>
	followRemedies(
		STARTING.map((one) => ({ check: STATUS, ...one })),
		() => openWithOwnNodes("North"),
	));
