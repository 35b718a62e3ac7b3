/** Three whole nodes: a newcomer confirms its charter, and one member vetoes a lower threshold. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

let fleet: Fleet;
let [a, b, c] = [] as unknown as [FleetNode, FleetNode, FleetNode];

beforeAll(async () => {
	fleet = await Fleet.start(3);
	[a, b, c] = [fleet.node(0), fleet.node(1), fleet.node(2)];
	await fleet.found({ thresholdKey: { threshold: 3 } }, [a, b]);
	const { ticket } = await a.call("federation.invite", { organization: c.organization });
	await althing(c, "federation", "join", "--hold-jobs", ticket);
	await c.untilFederation("all members", ({ members }) => members.every(({ connected }) => connected));
	await fleet.addDigits();
});

afterAll(() => fleet?.end());

const althing = (node: FleetNode, ...args: string[]) => runCli(["--data-dir", node.directory, ...args]);

const untilThreshold = (wanted: number) =>
	Promise.all(
		fleet.nodes.map((node) =>
			node.until(`a threshold of ${wanted}`, async () => {
				const { key } = await node.call("keys.show", {});
				return key?.threshold === wanted && key.holders.some(({ self, ready }) => self && ready)
					? key
					: undefined;
			}),
		),
	);

it("a newcomer accepts no job by policy until it confirms its charter", async () => {
	await c.stop();
	await c.start();
	await c.untilFederation("all members", ({ members }) => members.every(({ connected }) => connected));
	for (const command of [["status"], ["doctor"], ["federation", "show"]])
		expect((await althing(c, ...command)).stdout).toContain("unconfirmed");
	for (const submitter of [a, c]) {
		const { id, notices = [] } = await submitter.call("job.submit", {
			spec: digitsJob({ rounds: 1, epsilon: 1 }),
		});
		expect(notices.join().includes("unconfirmed")).toBe(submitter === c);
		await c.until("the request", async () =>
			c.events.find(({ type, job }) => type === "job.approval_wanted" && job === id),
		);
		expect((await althing(c, "inbox", id)).stdout).toContain("unconfirmed");
		await submitter.call("job.abort", { job: id });
	}

	const { id: federationId, charterHash } = await b.call("federation.show", {});
	for (const wrong of [federationId, charterHash.slice(0, 12)])
		expect((await althing(c, "federation", "confirm", wrong)).code).not.toBe(0);
	expect((await althing(c, "federation", "confirm", charterHash)).stdout).toContain("Confirmed");
	expect((await althing(c, "status")).stdout).not.toContain("unconfirmed");
	const { id } = await a.call("job.submit", { spec: digitsJob({ rounds: 1, epsilon: 1 }) });
	await c.until("the proposal", async () => c.events.find(({ job }) => job === id));
	await c.untilJob(id, ({ decision }) => decision === "accepted");
});

it("a member withholds its share from a lower threshold until it approves", async () => {
	const [before] = await untilThreshold(3);
	const { requestId } = await a.call("keys.reshare", { threshold: 2 });
	await b.untilFederation("the request", ({ pending }) => pending.length > 0);
	const { review } = await b.call("federation.approve", { requestId });
	expect(review?.warnings.join()).toContain("until 3 members have approved");

	await c.untilFederation("the amendment", ({ pending }) => pending[0]?.awaitedByKey === true);
	expect((await althing(c, "inbox", requestId)).stdout).toContain("already in the charter");
	expect((await althing(c, "federation", "reject", requestId)).stdout).toContain("This node withholds");
	await c.until("the resharing", async () => (await c.call("keys.show", {})).making ?? undefined);
	expect((await a.call("keys.show", {})).key?.threshold).toBe(3);

	expect((await althing(c, "federation", "approve", requestId)).stdout).toContain("no longer withholds");
	const [after] = await untilThreshold(2);
	expect(after?.publicKeys).toEqual(before?.publicKeys);
	expect(await c.call("federation.pending", {})).toEqual({ pending: [] });
});
