/** A job is computed only by the protocol version that its proposal names. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type JobProposal, jobIdOf, signProposal, verifyProposal } from "#protocols/agreement/index.ts";
import { encodeWriteAhead } from "#protocols/agreement/writeAhead.ts";
import { PROTOCOL_VERSION } from "#protocols/version.ts";
import { OneNode } from "./oneNode.ts";

let node: OneNode;

beforeEach(async () => {
	node = new OneNode();
	node.hasData = true;
	await node.open();
});

afterEach(() => node.end());

function propose(protocolVersion: number | undefined): JobProposal {
	const { signature: _, submitter: __, ...unsigned } = node.proposal(1);
	return signProposal(node.keys[1]!, { ...unsigned, protocolVersion });
}

async function restart(): Promise<void> {
	await node.close();
	await node.open();
}

// Spec: AGR-1
describe.each([undefined, PROTOCOL_VERSION - 1, PROTOCOL_VERSION + 1])(
	"a proposal of version %s",
	(version) => {
		it("is dropped when a member sends it", async () => {
			const [other, current] = [propose(version), propose(PROTOCOL_VERSION)];
			node.hear(1, other);
			node.hear(1, current);

			expect((await node.jobs.list()).map(({ id }) => id)).toEqual([jobIdOf(current)]);
			expect(verifyProposal({ ...other, protocolVersion: PROTOCOL_VERSION })).toBe(false);
		});

		it("fails for good if it was stored, and the members hear nothing of it", async () => {
			const proposal = propose(version);
			const job = jobIdOf(proposal);
			await node.write(`agreement/${job}`, [encodeWriteAhead({ kind: "proposal", proposal })]);

			for (const _ of ["upgrade", "restart"]) {
				await restart();
				node.hear(2, proposal);
				await expect(node.jobs.approve({ job })).rejects.toMatchObject({ code: "job.decided" });
				await expect(node.jobs.resume({ job })).rejects.toMatchObject({ code: "job.ended" });
				expect(await node.jobs.list()).toMatchObject([
					{ id: job, state: "failed", reason: expect.stringContaining("Submit it again") },
				]);
				expect(node.jobs.waitingForPerson()).toEqual([]);
			}
			expect([node.said, node.fatal]).toEqual([[], []]);
		});
	},
);
