/** Mistakes in `althing setup`, and in the flags that select a node. */
import { readdir } from "node:fs/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Fleet } from "../../daemon/fleet.ts";
import {
	configure,
	endNodes,
	openShell,
	openWithOwnNodes,
	prepareNodes,
	START,
	STATUS,
} from "../../daemon/remedies/operators.ts";
import { type Case, followRemedies } from "../../daemon/remedies/remedy.ts";
import { createMachine } from "../../daemon/setup/machine.ts";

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

describe("reaching a node", () =>
	followRemedies(
		[
			{
				name: "a URL without a scheme",
				before: [(shell) => configure(shell, "rpc.http", { port: 4080 }), START],
				mistake: `${STATUS} --url 127.0.0.1:4080`,
				code: "usage.url",
				remedy: (message) => [message.line.replace("--url ", `--url ${message.match(/http:\/\//)}`)],
			},
		],
		() => openWithOwnNodes("North"),
	));

it("a setup changes nothing if an answer is missing or invalid", async () => {
	const machine = await createMachine();
	const named = ["--organization", "Clinic", "--loopback"];
	const ticket = await machine.write("ticket", "althing1:AAAA");
	const cases = [
		[["--generate-passphrase"], "usage.missing_organization"],
		[named, "usage.missing_passphrase"],
		[[...named, "--generate-passphrase", "--ticket-file", ticket], "federation.bad_ticket"],
		[[...named, "--generate-passphrase", "--relay", "relay.test"], "usage.invalid"],
		[[...named, "--generate-passphrase", "--proxy", "http://127.0.0.1:3128"], "usage.invalid"],
	] as const;
	for (const [args, code] of cases) expect(await machine.json("setup", ...args)).toMatchObject({ code });
	expect(await readdir(machine.at("home"))).toEqual([]);
});
