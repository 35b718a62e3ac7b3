/** Whole nodes, one of which turns fast rounds off between two jobs. */
import { afterAll, expect, it } from "vitest";
import { JournalEvidence } from "../../bench/daemons/fastKills/evidence.ts";
import type { Organization } from "../../testnet/organizations.ts";
import { digitsJob, Fleet } from "../daemon/fleet.ts";
import { runOn } from "../machines.ts";

let fleet: Fleet;

afterAll(() => fleet?.end());

async function train(name: string): Promise<string> {
	const { id } = await fleet
		.node(0)
		.call("job.submit", { spec: digitsJob({ name, epsilon: 3, phaseTimeoutMs: 20_000 }) });
	for (const node of fleet.nodes) {
		const { history } = await node.untilCompleted(id);
		expect(history.map(({ survivors }) => survivors.length)).toEqual([3, 3, 3, 3]);
	}
	return id;
}

it("one node's policy keeps every round full, and nobody is told to upgrade", async () => {
	fleet = await Fleet.start(3);
	await fleet.found();
	await fleet.addDigits();
	const before = await train("before");

	const off = fleet.node(2);
	await off.stop();
	await off.configure({ policy: { fastRounds: false } });
	await off.start();
	await fleet.connected();
	await train("after");

	for (const node of fleet.nodes) {
		const { checks } = await node.call("node.doctor", {});
		expect(checks.filter(({ name }) => name === "versions")).toEqual([]);
	}
	const { peers } = await fleet.node(0).call("peer.list", {});
	expect(peers.filter(({ capabilities }) => !capabilities?.includes("fast-rounds"))).toMatchObject([
		{ peer: off.peer },
	]);

	await Promise.all(fleet.nodes.map((node) => node.stop()));
	for (const { directory: dataDirectory, passphraseFile } of fleet.nodes) {
		const { fastRounds } = await runOn(dataDirectory, () =>
			JournalEvidence.of({ dataDirectory, passphraseFile } as Organization),
		);
		expect(new Set(fastRounds.map((round) => round.split("/")[0]))).toEqual(new Set([before]));
	}
});
