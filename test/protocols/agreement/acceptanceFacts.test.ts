/** An acceptance's budget limits and omitted deliveries: signed fields under `edition-5`, and sentences in other jobs. */
import { describe, expect, it } from "vitest";
import { MemberAnswers } from "#node/jobs/state/memberAnswers.ts";
import {
	type AcceptanceFacts,
	decodeAgreementMessage,
	encodeAgreementMessage,
	type JobResponse,
} from "#protocols/agreement/index.ts";
import { signResponse, verifyResponse } from "#protocols/agreement/messages.ts";
import { isValidStart } from "#protocols/agreement/validity.ts";
import { AgreementSimulation } from "./agreementSimulation.ts";

const LIMITS = { epsilonLimit: 2.5, deltaLimit: 1e-7, weights: "broad" } as const;
const FACTS = { budgetLimits: LIMITS, omitsDeliveries: true } as const;
/** The reason that version 0.4.0 signs for these facts. */
const SENTENCE =
	"approved, under a broad budget of epsilon 2.5 at delta 1e-7, without our oldest deliveries, whose budget is spent";

/** Runs an agreement until it starts, with the given facts in the acceptance of member 4. */
function agree(hasFactFields: boolean, facts: AcceptanceFacts = FACTS, accept = true) {
	const answers = ["accept", "accept", "accept", "accept", "silent"] as const;
	const job = new AgreementSimulation({ waitFor: "all", answers, hasFactFields });
	job.run(1000);
	job.simulation.perform(job.peer(4), job.agreement(4).respond(accept, "approved", 1000, undefined, facts));
	job.run();
	const response = job.agreement(0).responses.find(({ peer }) => peer === job.peer(4)) as JobResponse;
	return { job, response };
}

describe("an acceptance with facts", () => {
	it.each([
		["in fields under edition-5", true, { reason: "approved", ...FACTS }],
		["in the sentence of 0.4.0 otherwise", false, { reason: SENTENCE }],
	])("states them %s, and every member reads them after a restart", (_, hasFactFields, stated) => {
		const { job } = agree(hasFactFields);
		job.simulation.crash(job.peer(0));
		job.restart(0);

		const { response } = job.agreed.start.participants.find((one) => one.response.peer === job.peer(4))!;
		const { reason, budgetLimits, omitsDeliveries } = response;
		expect({ reason, budgetLimits, omitsDeliveries }).toEqual(stated);
		expect(job.agreement(0).readReason(response)).toEqual({ reason: "approved", ...FACTS });
	});

	it.each([true, false])("still counts if its limits are unusable (fields: %s)", (hasFactFields) => {
		const { job, response } = agree(hasFactFields, { budgetLimits: { ...LIMITS, epsilonLimit: 1e6 + 1 } });
		expect(job.participants(0)).toHaveLength(5);
		expect(job.agreement(0).readReason(response).budgetLimits).toBeUndefined();
	});

	it("is stored with them, and a stored sentence yields the same facts", async () => {
		for (const hasFactFields of [true, false]) {
			const { job, response } = agree(hasFactFields);
			const stored = new Map();
			const collection = {
				get: (key: string) => stored.get(key),
				put: stored.set.bind(stored),
				entries: () => stored,
			};
			const answers = new MemberAnswers({ collection: () => collection } as never);
			await answers.note(response);

			// This member has received no response, as after a restart.
			const agreement = new AgreementSimulation({ hasFactFields }).agreement(0);
			const read = await answers.of({ jobId: response.jobId, agreement });
			expect(read.get(job.peer(4))).toEqual({ accept: true, reason: "approved", ...FACTS });
		}
	});
});

describe("the fields", () => {
	it("are covered by the signature", () => {
		const { job, response } = agree(true);
		expect(verifyResponse(job.proposal, response)).toBe(true);
		for (const change of [
			{ omitsDeliveries: undefined },
			{ budgetLimits: undefined },
			{ namedCategories: [{ column: 0, values: ["west"] }] },
			{ budgetLimits: { ...LIMITS, epsilonLimit: 3 } },
		])
			expect(verifyResponse(job.proposal, { ...response, ...change })).toBe(false);
	});

	it("are not read from a sentence under edition-5, nor from a refusal", () => {
		for (const [hasFactFields, accept] of [
			[true, true],
			[false, false],
		] as const) {
			const agreement = new AgreementSimulation({ hasFactFields }).agreement(0);
			expect(agreement.readReason({ accept, reason: SENTENCE })).toEqual({ reason: SENTENCE });
		}
	});

	it.each([
		["a job without edition-5", false, true],
		["a refusal", true, false],
	])("are a fault in %s", (_, hasFactFields, accept) => {
		const job = new AgreementSimulation({ hasFactFields });
		const { jobId } = job.agreement(0);
		const unsigned = { jobId, accept, commitment: new Uint8Array(32), reason: "", ...FACTS };
		const response = signResponse(job.proposal, job.keys[4]!, unsigned);
		const { faults } = job.agreement(0).receive(job.peer(4), { kind: "response", response }, 0);
		expect(faults).toMatchObject([{ peer: job.peer(4), code: "agreement.forged" }]);
		expect(job.agreement(0).responses).toEqual([]);
	});

	it("make the start of a job without edition-5 invalid", () => {
		const { job } = agree(true);
		const rules = {
			proposal: job.proposal,
			electorate: { members: job.peers, corruption: 1 },
			minimumCohort: 3,
		};
		const isValid = (hasFactFields: boolean) =>
			isValidStart({ ...rules, hasFactFields }, job.agreed.start, 0, undefined);
		expect([isValid(true), isValid(false)]).toEqual([true, false]);
	});

	it("are refused outside their ranges", () => {
		const { response } = agree(true);
		const decode = (change: object) => () =>
			decodeAgreementMessage(
				encodeAgreementMessage({
					kind: "response",
					response: { ...response, budgetLimits: { ...LIMITS, ...change } },
				}),
			);
		for (const change of [{ epsilonLimit: 1e6 }, { deltaLimit: 1e-30 }]) expect(decode(change)).not.toThrow();
		for (const change of [
			{ epsilonLimit: 0 },
			{ epsilonLimit: 1e6 + 1 },
			{ deltaLimit: 1 },
			{ deltaLimit: 9e-31 },
			{ weights: "flat" },
		])
			expect(decode(change)).toThrow();
	});
});
