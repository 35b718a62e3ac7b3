/** One node behind a slow link, over real sockets. Sizes and times are scaled down together. */
import { describe, expect, it } from "vitest";
import { freePort } from "#node/network/freePort.ts";
import { bytes, connected, lost, peerOf, startNode, TestMembership, until } from "./fixtures.ts";
import { ThrottledLink } from "./throttledLink.ts";

const RATE = 1_000_000;
const body = bytes("x");
/** Each of six members gets less than the slowest link's rate. */
const limits = {
	slowestBytesPerSecond: RATE / 4,
	payloadWaitMs: 2000,
	queueMs: 200,
	heartbeatMs: 500,
	silenceMs: 2000,
	acknowledgeMs: 3000,
	payloadMemoryBytes: 4_000_000,
};

async function behindLink(count: number) {
	const link = new ThrottledLink(20);
	const names = Array.from({ length: count }, (_, index) => `far ${index}`);
	const members = () => new TestMembership(["near", ...names]);
	const membership = members();
	const others = await Promise.all(
		names.map(async (name) => {
			const port = await freePort();
			const announce = [await link.to(port)];
			membership.addresses.set(peerOf(name), announce);
			return await startNode(name, members(), { limits, listen: [`/ip4/127.0.0.1/tcp/${port}`], announce });
		}),
	);
	// It listens nowhere, so that every connection is its own and passes the link.
	const near = await startNode("near", membership, { limits, listen: [] });
	await connected(near, names.map(peerOf));
	await Promise.all(others.map((other) => connected(other, [near.self])));

	const arrivedBytes: number[] = [];
	const changes: boolean[] = [];
	for (const node of [near, ...others])
		node.onMessage("job", (_, __, { blob }) => void (blob && arrivedBytes.push(blob.length)));
	near.onPeerChange((_, isConnected) => changes.push(isConnected));
	link.bytesPerSecond = RATE;
	return { link, near, others, arrivedBytes, changes };
}

describe("a slow link", { tags: "slow" }, () => {
	it("carries payloads to and from all members at once, and short messages between them", async () => {
		const { link, near, others, arrivedBytes, changes } = await behindLink(6);
		const blob = Buffer.alloc(1_500_000, "vector");
		const sent = Promise.all(
			others.flatMap((other) => [
				near.send(other.self, "job", { body, blob }),
				other.send(near.self, "job", { body, blob }),
			]),
		);

		await until(() => link.up.carriedBytes > 2 * RATE, "the link is full");
		const [before, counted] = [link.up.carriedBytes, near.peers().map(({ bytesOut }) => bytesOut)];
		await near.send(others[0]!.self, "job", { body }, { overtakes: true });
		await others[0]!.send(near.self, "job", { body }, { overtakes: true });
		expect(link.up.carriedBytes - before).toBeLessThan(2 * RATE);
		const countedBytes = counted.reduce((sum, one) => sum + one);
		expect(countedBytes).toBeLessThanOrEqual(before);
		expect(countedBytes).toBeGreaterThan(before / 2);

		await sent;
		expect([arrivedBytes, changes]).toEqual([Array(12).fill(blob.length), []]);
	});

	it("carries answers that take longer than their requests' timeouts", async () => {
		const { near, others } = await behindLink(3);
		const blob = Buffer.alloc(1_500_000, "model");
		near.onRequest("model", () => ({ body, blob }));
		near.onRequest("silence", () => new Promise(() => {}));
		const options = { timeoutMs: 1500, answerBytes: blob.length };
		const answers = await Promise.all(
			others.map((other) => other.request(near.self, "model", { body }, options)),
		);
		expect(answers.map((answer) => answer.blob?.length)).toEqual(Array(3).fill(blob.length));
		await expect(others[0]!.request(near.self, "silence", { body }, options)).rejects.toMatchObject({
			code: "network.timeout",
		});
	});

	it("continues a payload after each of many breaks", async () => {
		const { link, near, others, arrivedBytes } = await behindLink(1);
		const blob = Buffer.alloc(4_000_000, "vector");
		const sent = near.send(others[0]!.self, "job", { body, blob });
		for (let breaks = 1; breaks <= 7; breaks++) {
			await until(() => link.up.carriedBytes > breaks * 500_000, "the payload advances");
			link.break();
		}
		await sent;
		expect(arrivedBytes).toEqual([blob.length]);
		expect(link.up.carriedBytes).toBeLessThan(5_000_000);
	});

	it("loses a peer that falls silent under a payload", async () => {
		const { link, near, others } = await behindLink(1);
		const sent = near.send(others[0]!.self, "job", { body, blob: Buffer.alloc(400_000) }).catch(() => {});
		await until(() => link.up.carriedBytes > 100_000, "the payload is under way");
		link.bytesPerSecond = 0;
		await lost(near, others[0]!.self, 2 * limits.silenceMs);
		await near.stop();
		await sent;
		expect(near.peers()[0]?.connected).toBe(false);
	});

	it("gives up on a payload that only trickles", async () => {
		const { link, near, others } = await behindLink(1);
		link.bytesPerSecond = RATE / 40;
		await expect(
			near.send(others[0]!.self, "job", { body, blob: Buffer.alloc(2_000_000) }),
		).rejects.toMatchObject({
			code: "network.timeout",
		});
	});
});
