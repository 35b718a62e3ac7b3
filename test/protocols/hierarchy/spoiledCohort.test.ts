import { expect, test, vi } from "vitest";
import { decodeMessage } from "../../../protocols/aggregation/index.ts";
import type { PeerId } from "../../../protocols/contract.ts";
import { HierarchySimulation } from "./hierarchySimulation.ts";

/** The first dealer shares another self seed than it commits to. It is the first coordinator to send a roster. */
vi.mock("../../../crypto/verifiableSharing.ts", async (original) => {
	const real = await original<typeof import("../../../crypto/verifiableSharing.ts")>();
	let dealers = 0;
	return {
		...real,
		dealShares: (request: Parameters<typeof real.dealShares>[0]) => {
			const secret = request.secret.slice();
			if (dealers++ === 0) secret[0]! ^= 1;
			return real.dealShares({ ...request, secret });
		},
	};
});

test("one of two cohorts whose sum is spoiled holds up the round, until the convicted dealer opens the sum", () => {
	const hierarchy = new HierarchySimulation({ members: 10, cohortSize: 5, corruption: 1 });
	const { simulation, peers } = hierarchy;
	let cheater: PeerId | undefined;
	const withheld: Parameters<typeof simulation.inject>[0][] = [];
	let withholds = true;
	simulation.intercept((envelope) => {
		const { from, message } = envelope;
		if (message.kind !== "cohort" || message.message.kind !== "session") return undefined;
		const { kind } = decodeMessage(message.message.body);
		if (kind === "roster") cheater ??= from;
		if (from !== cheater || !withholds || (kind !== "opening" && kind !== "reveal")) return undefined;
		if (kind === "opening") withheld.push(envelope);
		return [];
	});
	hierarchy.run(peers, 40_000);
	const convicting = peers.filter((peer) => simulation.faults(peer).some(({ proof }) => proof));
	expect(convicting).toHaveLength(4);
	expect(peers.filter((peer) => hierarchy.released(peer) !== undefined)).toEqual([]);

	withholds = false;
	simulation.inject(withheld[0]!);
	hierarchy.run(peers);
	for (const peer of peers) expect(hierarchy.released(peer)?.sum).toEqual(hierarchy.expected(peers));
	expect(hierarchy.contradictions()).toEqual([]);
});
