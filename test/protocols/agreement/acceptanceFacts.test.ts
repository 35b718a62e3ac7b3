/** An acceptance's budget limits and omitted deliveries, which are signed fields. */
import { describe, expect, it } from "vitest";
import { MemberAnswers } from "#node/jobs/state/memberAnswers.ts";
import {
	type AcceptanceFacts,
	decodeAgreementMessage,
	encodeAgreementMessage,
	type JobResponse,
} from "#protocols/agreement/index.ts";
import { signResponse, verifyResponse } from "#protocols/agreement/messages.ts";
import { AgreementSimulation } from "./agreementSimulation.ts";

const LIMITS = { epsilonLimit: 2.5, deltaLimit: 1e-7, weights: "broad" } as const;
const FACTS = { budgetLimits: LIMITS, omitsDeliveries: true } as const;

/** Runs an agreement until it starts, with the given facts in the acceptance of member 4. */
function agree(facts: AcceptanceFacts = FACTS, accept = true) {
	const answers = ["accept", "accept", "accept", "accept", "silent"] as const;
	const job = new AgreementSimulation({ waitFor: "all", answers });
	job.run(1000);
	job.simulation.perform(job.peer(4), job.agreement(4).respond(accept, "approved", 1000, undefined, facts));
	job.run();
	const response = job.agreement(0).responses.find(({ peer }) => peer === job.peer(4)) as JobResponse;
	return { job, response };
}

describe("an acceptance with facts", () => {
	it("states them in fields, which every member reads after a restart", () => {
		const { job } = agree();
		job.simulation.crash(job.peer(0));
		job.restart(0);
		const { response } = job.agreed.start.participants.find((one) => one.response.peer === job.peer(4))!;
		expect(response).toMatchObject({ reason: "approved", ...FACTS });
	});

	it("still counts if its limits are unusable", () => {
		const { job, response } = agree({ budgetLimits: { ...LIMITS, epsilonLimit: 1e6 + 1 } });
		expect(job.participants(0)).toHaveLength(5);
		expect(response.budgetLimits).toBeUndefined();
	});

	it("is stored with them, and the sentence of an earlier version yields the same fact", async () => {
		const { job, response } = agree({ omitsDeliveries: true });
		const { omitsDeliveries: _, ...plain } = response;
		const earlier = { ...plain, reason: "approved, without our oldest deliveries, whose budget is spent" };
		for (const noted of [response, earlier]) {
			const stored = new Map();
			const collection = {
				get: (key: string) => stored.get(key),
				put: stored.set.bind(stored),
				entries: () => stored,
			};
			const answers = new MemberAnswers({ collection: () => collection } as never);
			await answers.note(noted);

			// This member has received no response, as after a restart.
			const read = await answers.of({
				jobId: response.jobId,
				agreement: new AgreementSimulation({}).agreement(0),
			});
			expect(read.get(job.peer(4))).toEqual({ accept: true, reason: "approved", omitsDeliveries: true });
		}
	});
});

describe("the fields", () => {
	it("are covered by the signature", () => {
		const { job, response } = agree();
		expect(verifyResponse(job.proposal, response)).toBe(true);
		for (const change of [
			{ omitsDeliveries: undefined },
			{ budgetLimits: undefined },
			{ namedCategories: [{ column: 0, values: ["west"] }] },
			{ budgetLimits: { ...LIMITS, epsilonLimit: 3 } },
		])
			expect(verifyResponse(job.proposal, { ...response, ...change })).toBe(false);
	});

	it("are a fault in a refusal", () => {
		const job = new AgreementSimulation({});
		const { jobId } = job.agreement(0);
		const unsigned = { jobId, accept: false, commitment: new Uint8Array(32), reason: "", ...FACTS };
		const response = signResponse(job.proposal, job.keys[4]!, unsigned);
		const { faults } = job.agreement(0).receive(job.peer(4), { kind: "response", response }, 0);
		expect(faults).toMatchObject([{ peer: job.peer(4), code: "agreement.forged" }]);
		expect(job.agreement(0).responses).toEqual([]);
	});

	it("are refused outside their ranges", () => {
		const { response } = agree();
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
