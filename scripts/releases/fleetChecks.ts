/** What the trials of an upgrade ask of every node. Each check prints its result, and throws on failure. */
import assert from "node:assert/strict";
import type { Fleet, FleetNode } from "../../test/daemon/fleet.ts";
import { completeEverywhere } from "../../test/daemon/generatedStudies.ts";

/** Runs a job, in which all nodes must take part and get the same model or answer. */
export async function runEverywhere(
	fleet: Fleet,
	submitter: FleetNode,
	spec: Record<string, unknown>,
): Promise<void> {
	const views = await completeEverywhere(fleet, submitter, spec);

	const results = await Promise.all(
		views.map(({ id, answer }, index) => answer ?? fleet.node(index).modelHash(id)),
	);
	for (const result of results) assert.deepEqual(result, results[0]);
	console.log(`${spec.name}, from ${submitter.organization}: the same result at ${results.length} nodes`);
}

/** Audits each ledger against its journal, and verifies each audit log. */
export async function verifyRecords({ nodes }: Fleet, minCharges: number): Promise<void> {
	for (const node of nodes) {
		const { differences, overdrawn, charges } = await node.call("budget.audit", {});
		assert.deepEqual({ differences, overdrawn }, { differences: [], overdrawn: [] });
		assert.ok(charges.released >= minCharges, `${node.organization} has only ${charges.released} charges.`);

		const log = await node.call("audit.verify", {});
		assert.ok(log.holds, `The audit log of ${node.organization} does not verify: ${JSON.stringify(log)}`);
		console.log(`${node.organization}: ${charges.total} charges and ${log.size} log entries verify`);
	}
}
