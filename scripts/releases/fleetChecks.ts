/** What the trials of an upgrade ask of every node. Each check prints its result, and throws on failure. */
import assert from "node:assert/strict";
import type { Fleet, FleetNode } from "../../test/daemon/fleet.ts";

const ENDS = ["completed", "failed", "rejected", "aborted"];

/** Each round has its own deadline, so a slow job passes and a stalled one fails. */
async function untilEnded(node: FleetNode, job: string) {
	let last = await node.untilJob(job, () => true);
	while (!ENDS.includes(last.state))
		last = await node.untilJob(job, ({ state, round }) => state !== last.state || round !== last.round);
	return last;
}

/** Runs a job, in which all nodes must take part and get the same model or answer. */
export async function runEverywhere(
	{ nodes }: Fleet,
	submitter: FleetNode,
	spec: Record<string, unknown>,
): Promise<void> {
	const { id, name } = await submitter.call("job.submit", { spec: { ...spec, waitFor: "all" } });

	const results: unknown[] = [];
	for (const node of nodes) {
		const { state, reason, answer, participants } = await untilEnded(node, id);
		assert.equal(state, "completed", `${name} is ${state} at ${node.organization}: ${reason}`);
		assert.equal(participants.length, nodes.length);
		results.push(answer ?? (await node.modelHash(id)));
	}

	for (const result of results) assert.deepEqual(result, results[0]);
	console.log(`${name}, from ${submitter.organization}: the same result at ${nodes.length} nodes`);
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
