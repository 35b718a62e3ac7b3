import { createServer, type Server } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { Fleet, type FleetNode } from "./fleet.ts";

let fleet: Fleet;
let node: FleetNode;
let foundedOnTakenPort: unknown;

/** One founder, stopped: every test starts it, or fails to, and leaves it stopped. */
beforeAll(async () => {
	fleet = await Fleet.start(1, () => ({ program: builtProgram("althing.mjs") }));
	node = fleet.node(0);
	const server = await listening(node.port);
	foundedOnTakenPort = await node.call("federation.create", { name: "alone" }).catch((error) => error);
	await closed(server);
	await node.call("federation.create", { name: "alone" });
	await node.stop();
});

afterAll(() => fleet?.end());

async function listening(port: number): Promise<Server> {
	const server = createServer();
	await new Promise<void>((resolve, reject) => {
		server.once("error", reject);
		server.listen(port, "127.0.0.1", resolve);
	});
	return server;
}

/** The error that ends the command; no stack may be anywhere. */
function lastSentence(stderr: string): string {
	expect(stderr).not.toMatch(/"stack"|\n\s+at /);
	return stderr.trimEnd().split("\n").at(-1) ?? "";
}

function closed(server: Server): Promise<void> {
	return new Promise((resolve) => server.close(() => resolve()));
}

describe("a node that must not start", () => {
	it("ends with 78 and names the port when the network's port is taken", async () => {
		const server = await listening(node.port);
		try {
			const { code, stderr } = await node.launch();
			expect({ code, stderr }).toMatchObject({
				code: 78,
				stderr: expect.stringContaining(`Port ${node.port} `),
			});
		} finally {
			await closed(server);
		}
	});

	it("leaves no half of a federation behind when it is founded on a port that is taken", () => {
		expect(foundedOnTakenPort).toMatchObject({ code: "network.port_taken" });
	});

	it("ends with 75 and names the port when the health port is taken", async () => {
		const server = await listening(0);
		const { port } = server.address() as { port: number };
		try {
			await node.configure({ health: { port } });
			const { code, stderr } = await node.launch();
			expect({ code, stderr }).toMatchObject({ code: 75, stderr: expect.stringContaining(`Port ${port} `) });
		} finally {
			await closed(server);
			await node.configure({});
		}
	});

	it.each([
		[
			"/ip4/203.0.113.7/tcp/4001",
			/203\.0\.113\.7.*does not have that address.*127\.0\.0\.1.*network\.announce/,
		],
		["/ip4/127.0.0.1/udp/4001", /\/udp\/4001.*\/tcp\//],
	])("ends with 78 and says what to listen on instead of %s", async (address, said) => {
		await node.configure({ network: { listen: [address] } });
		const { code, stderr } = await node.launch();
		await node.configure({});
		expect({ code, said: lastSentence(stderr) }).toEqual({ code: 78, said: expect.stringMatching(said) });
	});

	it.each([
		["ENOSPC", /disk is full\. Free some space/],
		["EROFS", /mounted read-only\. Remount it read-write/],
		["EACCES", /may not use .*owner and permissions/],
	])("ends with 74 and one sentence when the disk refuses by %s", async (code, said) => {
		const preload = new URL(`./fixtures/refusingDisk.mjs?code=${code}`, import.meta.url).href;
		const ended = await node.launch({ preload });
		expect(ended.code).toBe(74);
		expect(lastSentence(ended.stderr)).toContain(`The data directory ${node.directory} cannot be used`);
		expect(lastSentence(ended.stderr)).toMatch(said);
	});
});
