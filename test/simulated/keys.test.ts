/** The federation's threshold key among five whole nodes: made, renewed, passed on and recovered. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { letTimePass } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";

let fleet: Fleet;
let publicKeys = {};

beforeAll(async () => {
	fleet = await Fleet.start(5);
	await fleet.found();
});

afterAll(() => fleet?.end());

type Key = NonNullable<Awaited<ReturnType<typeof show>>>;
const show = async (node: FleetNode) => (await node.call("keys.show", {})).key;

/** Resolves when all these nodes have their shares of a key that is as wanted. */
function untilKey(what: string, wanted: (key: Key) => boolean, nodes: readonly FleetNode[] = fleet.nodes) {
	return Promise.all(
		nodes.map((node) =>
			node.until(what, async () => {
				const key = await show(node);
				const isReady = key?.holders.some(({ self, ready }) => self && ready);
				return key !== null && isReady === true && wanted(key) ? key : undefined;
			}),
		),
	);
}

const keys = (node: FleetNode, ...args: string[]) => runCli(["--data-dir", node.directory, "keys", ...args]);

/** Approves the repair of a member's share at each of these nodes, once it waits there. */
async function approveRepair(holder: FleetNode, approvers: readonly FleetNode[]): Promise<void> {
	for (const node of approvers) {
		await node.until("the request for a repair", async () => (await node.call("keys.show", {})).repairs[0]);
		await node.call("keys.approve", { member: holder.organization });
	}
}

/** One after another the tests go through the life of one key. */
describe("a federation's key", () => {
	it("is made when its members are there", async () => {
		const made = await untilKey("a key of all", ({ holders }) => holders.length === 5);
		publicKeys = made[0]?.publicKeys ?? {};
		for (const key of made) expect(key).toMatchObject({ threshold: 3, generation: 1, publicKeys });
		expect((await keys(fleet.node(0), "show")).stdout).toContain("3 of 5 holders can use it");
	});

	it("stays the same when its shares are renewed, at a request that outlives a crash", async () => {
		const asker = fleet.node(1);
		const before = (await show(asker))?.epoch ?? 0;
		const isRenewed = ({ epoch }: Key) => epoch > before;
		// Three of five are no quorum.
		await Promise.all([fleet.node(3).kill(), fleet.node(4).kill()]);
		expect((await keys(asker, "refresh")).stdout).toContain("will be renewed");
		await asker.kill();
		await asker.start();
		expect((await asker.call("keys.show", {})).renewal).toMatchObject({ reason: "requested" });
		await fleet.node(3).start();
		for (const key of await untilKey("new shares", isRenewed, fleet.nodes.slice(0, 4)))
			expect(key).toMatchObject({ publicKeys });
		await asker.until(
			"the request's end",
			async () => (await asker.call("keys.show", {})).renewal === null || undefined,
		);
		await fleet.node(4).start();
		await approveRepair(fleet.node(4), fleet.nodes.slice(0, 3));
		await untilKey("new shares", isRenewed);
	});

	it("gets another threshold when the members agree", async () => {
		const tooMany = await keys(fleet.node(0), "reshare", "--threshold", "5");
		expect(tooMany.stderr).toContain("between 2 and 4");
		const { requestId } = await fleet.node(0).call("keys.reshare", { threshold: 2 });
		for (const node of fleet.nodes.slice(1, 4)) {
			const request = await node.until("the request", async () =>
				(await node.call("federation.pending", {})).pending.find((one) => one.requestId === requestId),
			);
			expect(request.changes).toEqual(["thresholdKey.threshold: 2"]);
			await node.call("federation.approve", { requestId });
		}
		for (const key of await untilKey("the new threshold", ({ threshold }) => threshold === 2))
			expect(key).toMatchObject({ publicKeys });
	});

	it("gives a member its lost share back once t organizations approve", async () => {
		const loser = fleet.node(3);
		// A holder needs no approval until the others have heard that it received this epoch's share.
		await letTimePass(10_000);
		await loser.stop();
		await rm(join(loser.directory, "keys"), { recursive: true });
		await loser.start();
		const approver = fleet.node(0);
		await approveRepair(loser, [fleet.node(1)]);
		await approver.until("the request", async () => (await approver.call("keys.show", {})).repairs[0]);
		expect((await keys(approver, "approve", loser.organization)).stdout).toContain("Approved");
		const [key] = await untilKey("its share", () => true, [loser]);
		expect(key).toMatchObject({ threshold: 2, publicKeys });
		expect((await keys(loser, "recover")).stdout).toContain("nothing to recover");
		const { entries } = await approver.call("audit.entries", { from: 0, limit: 100, types: ["key.repair"] });
		expect(entries.slice(-2)).toMatchObject([
			{ facts: { step: "requested", epoch: key?.epoch } },
			{ facts: { step: "approved", epoch: key?.epoch }, actor: expect.any(String) },
		]);
		await expect(approver.call("keys.approve", { member: loser.organization })).rejects.toMatchObject({
			code: "keys.no_repair",
		});
	});

	it("is reshared without a member that is expelled after a break-in", async () => {
		const [stolen, others] = [fleet.node(4), fleet.nodes.slice(0, 4)];
		const expelled = { peer: stolen.organization, reason: "break-in" };
		const { requestId } = await fleet.node(0).call("federation.expel", expelled);
		for (const node of others.slice(1)) {
			await node.until("the request", async () =>
				(await node.call("federation.pending", {})).pending.find((one) => one.requestId === requestId),
			);
			await node.call("federation.approve", { requestId });
		}
		for (const key of await untilKey("shares of four", ({ holders }) => holders.length === 4, others)) {
			expect(key).toMatchObject({ publicKeys });
			expect(key.holders.map(({ organization }) => organization)).not.toContain(stolen.organization);
		}
		expect((await fleet.node(0).call("keys.show", {})).renewal).toBeNull();
	});
});
