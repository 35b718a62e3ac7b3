/** An upgraded member must be able to relay between the two builds. */
import assert from "node:assert/strict";
import { digitsJob, Fleet } from "../../test/daemon/fleet.ts";
import { stopBlameless } from "../../test/daemon/rollingUpgrade.ts";
import { runEverywhere } from "./fleetChecks.ts";
import type { Programs } from "./mixedFederation.ts";

const ORGANIZATIONS = ["Hub", "Upgraded", "Earlier"];

/** Trains among three nodes, of which two accept no connections and so cannot dial each other. Throws on failure. */
export async function tryMixedRelay({ earlier, current }: Programs): Promise<void> {
	const fleet = await Fleet.start(3, (index) => ({
		organization: ORGANIZATIONS[index]!,
		program: index < 2 ? current : earlier,
		...(index > 0 && { network: { listen: [] } }),
	}));
	try {
		const [hub, upgraded, old] = [fleet.node(0), fleet.node(1), fleet.node(2)];
		await fleet.found();
		await fleet.addDigits();
		await runEverywhere(fleet, upgraded, digitsJob({ name: "relayed", rounds: 3 }));

		for (const node of [hub, upgraded]) {
			const [link] = (await node.call("node.status", {})).brokenLinks ?? [];
			assert.equal(link?.via?.peer, hub.peer);
			assert.deepEqual(new Set(link.pair.map(({ peer }) => peer)), new Set([upgraded.peer, old.peer]));
			console.log(`${node.organization}: ${link.message}`);
		}
		await Promise.all(fleet.nodes.map(stopBlameless));
	} finally {
		await fleet.end();
	}
}
