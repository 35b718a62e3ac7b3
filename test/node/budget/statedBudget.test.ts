/** A data set's budget, proven to be kept to somebody who does not see it. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { ORDER, randomScalar } from "#crypto/primitives/ristretto255.ts";
import { commit } from "#crypto/proofs/commitment.ts";
import { statedBudget } from "#node/budget/statedBudget.ts";
import { exitCodes } from "#node/cli/common/exitCodes.ts";
import { gaussian, type PrivacyEvent, poissonSampled } from "#src/privacy/accounting/events.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { UNITS } from "#src/privacy/budget/proof/prices.ts";
import {
	type BudgetProof,
	budgetProofFlaw,
	budgetProofSchema,
	proveWithinLimit,
} from "#src/privacy/budget/proof/proof.ts";
import { fingerprintOf, signBudget } from "#src/privacy/budget/proof/statement.ts";
import type { Partition } from "#src/privacy/budget/records.ts";
import { runCli } from "../cli/cli.ts";

const key = signingKeyFromSeed(new Uint8Array(32).fill(5));
const stranger = signingKeyFromSeed(new Uint8Array(32).fill(6));
const stamp = { at: "2026-03-01T10:00:00.000Z", by: "ann" };
const now = new Date("2026-04-01T10:00:00.000Z");
const sampled = poissonSampled(0.1, gaussian(1.6));

function ledgerWith(
	jobs: Readonly<
		Record<string, { event: PrivacyEvent; rounds: number; partition?: Partition; analyst?: string }>
	>,
): BudgetLedger {
	const ledger = new BudgetLedger();
	const limits = { epsilonLimit: 6, deltaLimit: 1e-5 };
	ledger.prepareChange(
		{
			type: "open",
			account: "hearts",
			kind: "dataset",
			composition: "adaptive",
			children: "sequential",
			...limits,
		},
		stamp,
	);
	for (const [jobId, { event, rounds, partition = "train", analyst = stranger.peer }] of Object.entries(jobs))
		for (let round = 0; round < rounds; round++)
			ledger.prepareCharges(
				[
					{
						dataset: "hearts",
						partition,
						jobId,
						round,
						chargeId: `${jobId}/${partition}/${round}`,
						attempt: 0,
						event,
						extraDelta: 1e-13,
						analyst,
					},
				],
				stamp,
			);
	return ledger;
}

async function proofOf(ledger: BudgetLedger, request: { ceiling?: number; show?: string[] } = {}) {
	const stated = await statedBudget(ledger, key, { account: "hearts", show: [], ...request }, now);
	const { openings, ...rest } = stated;
	const proof: BudgetProof = {
		kind: "althing-budget-proof/1",
		...rest,
		proofs: proveWithinLimit(rest.statement, openings),
	};
	// As it is read from a file.
	return { proof: budgetProofSchema.parse(JSON.parse(JSON.stringify(proof))), openings };
}

describe("the proof that a budget is kept", () => {
	const ledger = ledgerWith({
		aaaa: { event: sampled, rounds: 120 },
		bbbb: { event: gaussian(20), rounds: 3, partition: "heldOut" },
		"query-1": { event: gaussian(9), rounds: 1, analyst: "ann" },
		"query-2": { event: gaussian(9), rounds: 1, analyst: "ann" },
	});
	let made: Awaited<ReturnType<typeof proofOf>>;
	beforeAll(async () => {
		made = await proofOf(ledger, { show: ["aa"] });
	});

	it("convinces, and tells which jobs were charged but not how much, unless it is to be shown", () => {
		const { proof } = made;
		expect(budgetProofFlaw(proof)).toBeUndefined();
		expect(proof.statement.entries).toMatchObject([
			{ job: "aaaa", part: "train", charges: 120 },
			{ job: "bbbb", part: "heldOut", charges: 3 },
			{ part: "train", charges: 2 },
		]);
		expect(proof.statement.entries[2]).not.toHaveProperty("job");
		expect(proof.shown).toMatchObject([{ entry: 0, events: [{ event: sampled, count: 120 }] }]);
		// Costs that add up are near what the ledger enforces.
		const [first, , third] = made.openings.entries.map(({ units }) => units / UNITS);
		const together = first! + third! + proof.statement.constant / UNITS;
		expect(together).toBeGreaterThan(ledger.totals.spent("hearts").epsilon * 0.999);
		expect(together).toBeLessThan(ledger.totals.spent("hearts").epsilon * 1.1);
	});

	it("has the same commitments when it is made again, and others for other costs", {
		tags: "slow",
	}, async () => {
		const again = await proofOf(ledger);
		expect(again.proof.statement).toEqual(made.proof.statement);
		const more = await proofOf(ledgerWith({ aaaa: { event: sampled, rounds: 121 } }));
		expect(more.proof.statement.entries[0]?.commitment).not.toBe(made.proof.statement.entries[0]?.commitment);
	});

	it("is checked by a command that needs no node", { tags: "slow" }, async () => {
		const directory = await mkdtemp(join(tmpdir(), "althing-proof-"));
		const path = join(directory, "hearts.proof.json");
		await writeFile(path, JSON.stringify(made.proof));
		const right = await runCli(["budget", "verify", path, "--data-dir", directory]);
		expect(right).toMatchObject({ code: exitCodes.ok, stderr: "" });
		expect(right.stdout).toMatch(/aaaa +train +120 .*\d\n.*bbbb +heldOut +3 .* hidden\n.*local queries/s);
		expect(right.stdout).toContain("at most 6, at delta 0.00001");
		await writeFile(path, JSON.stringify({ ...made.proof, proofs: [] }));
		const wrong = await runCli(["budget", "verify", path, "--data-dir", directory]);
		expect(wrong).toMatchObject({
			code: exitCodes.failed,
			stdout: expect.stringContaining("The proof is invalid"),
		});
		await writeFile(path, "{}");
		expect((await runCli(["budget", "verify", path])).code).toBe(exitCodes.usage);
		await rm(directory, { recursive: true });
	});

	it("is refused when anything in it is changed", () => {
		const { proof } = made;
		const { statement } = proof;
		const flip = (hex: string, at: number) =>
			hex.slice(0, at) + (Number.parseInt(hex[at]!, 16) ^ 1).toString(16) + hex.slice(at + 1);
		const [first, ...others] = statement.entries;
		for (const changed of [
			{ statement: { ...statement, ceiling: 7 } },
			{ statement: { ...statement, entries: others } },
			{ statement: { ...statement, entries: [{ ...first!, charges: 1 }, ...others] } },
			{ statement: { ...statement, organization: stranger.peer } },
			{ signature: flip(proof.signature, 9) },
			{ proofs: [] },
			{ shown: [{ ...proof.shown[0]!, units: 5 }] },
			{ shown: [{ ...proof.shown[0]!, entry: 1 }] },
			{ shown: [{ ...proof.shown[0]!, events: [{ event: gaussian(50), count: 120 }] }] },
			...[3, 400, 900, 1800].map((at) => ({ proofs: [flip(proof.proofs[0]!, at)] })),
		])
			expect(budgetProofFlaw({ ...proof, ...changed })).toBeDefined();
	});

	it("cannot be made by an organization that is over its limit, or states a cost below zero", async () => {
		const { proof, openings } = made;
		const poor = { units: 1 * UNITS, blinding: toHex(randomScalar()) };
		expect(() => proveWithinLimit(proof.statement, { ...openings, limit: poor })).toThrow(
			expect.objectContaining({ code: "budget.unprovable" }),
		);
		// A commitment to minus one epsilon, signed: the others' proofs then hold for a total that is one too small.
		const blinding = randomScalar();
		const entries = proof.statement.entries.with(0, {
			...proof.statement.entries[0]!,
			commitment: toHex(commit(ORDER - BigInt(UNITS), blinding)),
		});
		const statement = { ...proof.statement, entries };
		const lying = {
			...openings,
			entries: openings.entries.with(0, { units: -UNITS, blinding: toHex(blinding) }),
		};
		expect(() => proveWithinLimit(statement, lying)).toThrow();
		const signature = toHex(signBudget(key, statement));
		expect(budgetProofFlaw({ ...proof, statement, signature, shown: [] })).toMatch(
			/within the limit is invalid/,
		);
	});

	it("is not made of a ceiling below the limit, or of what is no data set's", async () => {
		await expect(proofOf(ledger, { ceiling: 5 })).rejects.toThrow("exceeds the given ceiling");
		const request = { account: "nobody", show: [] };
		await expect(statedBudget(ledger, key, request, now)).rejects.toMatchObject({
			code: "budget.unprovable",
		});
		const higher = await proofOf(ledger, { ceiling: 8 });
		expect(budgetProofFlaw(higher.proof)).toBeUndefined();
		expect(fingerprintOf(higher.proof.statement)).not.toEqual(fingerprintOf(made.proof.statement));
	});
});
