/** Mistakes with the addresses on which a node listens, which need real sockets. Each case has its own node. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { onTestFinished } from "vitest";
import { configure, listenOn, openWithOwnNodes, START, STATUS, STOP } from "./operators.ts";
import { type Case, followRemedies } from "./remedy.ts";
import type { Shell } from "./shell.ts";

const CREATE = "althing federation create liver --start";
const SETUP_NEW = "althing setup --data-dir new";
const CREATED = `${STATUS} --data-dir new`;

/** Listens on a free loopback port until the test ends, and sets `$TAKEN` to it. */
async function occupyPort(shell: Shell): Promise<number> {
	const server = createServer().listen(0, "127.0.0.1");
	onTestFinished(() => void server.close());
	await once(server, "listening");
	const { port } = server.address() as AddressInfo;
	shell.variables.TAKEN = String(port);
	return port;
}

const CASES: readonly Case[] = [
	{
		name: "a health port that is in use",
		before: [async (shell) => configure(shell, "health.port", await occupyPort(shell))],
		mistake: START,
		code: "health.port_taken",
		remedy: (message) => [(shell) => configure(shell, message.find("health.port"), 0), message.line],
	},
	{
		name: "a peer-to-peer port that is in use",
		before: [
			async (shell) => configure(shell, "network.listen", [`/ip4/127.0.0.1/tcp/${await occupyPort(shell)}`]),
		],
		mistake: START,
		code: "network.port_taken",
		remedy: (message) => [listenOn("127.0.0.1", message.find("network.listen")), message.line],
	},
	{
		name: "an admin port that is in use",
		before: [async (shell) => configure(shell, "rpc.http.port", await occupyPort(shell))],
		mistake: START,
		code: "rpc.port_taken",
		remedy: (message) => [(shell) => configure(shell, "rpc.http.port", 0), message.line],
	},
	{
		name: "a listen address that belongs to a router",
		before: [listenOn("192.0.2.1")],
		mistake: START,
		code: "network.cannot_listen",
		remedy: (message) => [listenOn(message.find("127.0.0.1"), message.find("network.listen")), message.line],
	},
	{
		name: "starting a restored node while the original uses its port",
		// A node listens only once it belongs to a federation.
		before: [CREATE, "althing backup saved"],
		mistake: "althing restore saved --data-dir restored --start",
		code: "network.port_taken",
		remedy: (message) => [STOP, `${message.findCommand("start")} --detach --data-dir restored`],
		check: `${STATUS} --data-dir restored`,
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
		name: "inviting from a node that does not listen",
		before: [(shell) => configure(shell, "network.listen", []), CREATE],
		mistake: "althing federation invite Harbor --output .",
		code: "federation.no_address",
		remedy: (message) => [
			listenOn("127.0.0.1", message.find("network.listen")),
			message.findCommand("stop"),
			message.findCommand("start"),
			`${message.findCommand("federation invite")} Harbor`,
		],
	},
];

followRemedies(
	CASES.map((one) => ({ check: STATUS, ...one })),
	() => openWithOwnNodes("North"),
);
