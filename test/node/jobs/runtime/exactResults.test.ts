/** Which jobs count against the exact results that a data set may give. */
import { expect, it } from "vitest";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { TravelingCode } from "#node/jobs/admission/travelingCode.ts";
import { connectDecisions } from "#node/jobs/decisions/index.ts";
import { exactResultsBefore } from "#node/jobs/runtime/exactResults.ts";
import type { JobRuntime } from "#node/jobs/runtime/jobRuntime.ts";
import { noticesOf } from "#node/jobs/status/jobViews.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { charterOf } from "../oneNode.ts";

const LAST_YEAR = new Date(Date.now() - 366 * 24 * 3600 * 1000).toISOString();

function comparison({
	set = "patients",
	privacy = { mechanism: "none" } as object,
	kind = "records",
	accept = true,
	hasStarted = true,
	isOpen = false,
	jobId = "job",
} = {}): JobRuntime {
	return {
		jobId,
		spec: checkAnyJob({
			name: "common",
			technique: "psi",
			data: { set },
			results: { kind },
			privacy,
		}),
		// Whoever proposes it says so, and would not be counted.
		proposal: { createdAt: LAST_YEAR },
		agreement: { ownResponse: { accept }, started: hasStarted ? {} : undefined, isOpen },
	} as never;
}

it("counts exact jobs on the same records that began, or may begin, within a year", () => {
	const ledger = { account: (name: string) => ({ id: name === "copy" ? "patients" : name }) } as never;
	const job = comparison({ jobId: "own" });
	const counted = [
		comparison({ jobId: "same" }),
		comparison({ set: "copy", jobId: "copy" }),
		comparison({ hasStarted: false, isOpen: true, jobId: "proposed" }),
	];
	const others = [
		comparison({ set: "visits" }),
		comparison({ kind: "count", privacy: { mechanism: "site_gaussian", epsilon: 1, delta: 1e-6 } }),
		comparison({ accept: false }),
		comparison({ hasStarted: false }),
		comparison({ jobId: "old" }),
	];
	const knownSince = (jobId: string) => ({ old: LAST_YEAR, same: new Date().toISOString() })[jobId];
	const about = { self: "us", ledger, knownSince } as const;
	expect(exactResultsBefore(job, [job, ...counted, ...others], about as never)).toBe(counted.length);
});

it("accepts no more than allowed of the jobs that are judged at the same time", async () => {
	const keys = ["a", "b", "c"].map((peer) => ({ peer }) as SigningKey);
	const rules = { privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } };
	const { spec } = comparison();
	const jobs = [1, 2, 3, 4].map((place) => {
		const agreement: { ownResponse?: { accept: boolean }; isOpen: boolean } = { isOpen: true };
		const respond = (accept: boolean) => {
			agreement.ownResponse = { accept };
		};
		const from = { ...spec.data, from: ["a", "b"] };
		return {
			jobId: `job-${place}`,
			spec: { ...spec, data: from },
			charter: charterOf(keys, rules),
			proposal: { submitter: "b" },
			agreement,
			respond,
		} as unknown as JobRuntime;
	});
	const accepted = () => jobs.filter(({ agreement }) => agreement.ownResponse?.accept).length;
	const description = datasetSchemaShape.parse({
		name: "patients",
		key: "name",
		label: { kind: "none" },
		features: { scale: "none", columns: { age: { kind: "number", bounds: [0, 100] } } },
	});
	const decisions = connectDecisions(
		{
			self: { peer: "a" },
			policy: {
				techniques: ["psi"],
				dataSets: "all",
				exactResultsPerYear: 2,
				maximumMemoryMiB: 4096,
				autoApproveJobs: true,
				exactDisclosures: "allow",
			},
			charter: () => charterOf(keys, rules),
			limits: { messageBytes: 2 ** 26 },
			store: { space: { hasRoomFor: async () => true } },
			budgets: {
				ledger: { account: () => ({}), plans: { affords: () => true }, tokenOf() {} },
				commitments: { besides: () => [] },
			},
			datasets: {
				get: () => undefined,
				forAdmission: () => ({
					trainingRows: 100,
					heldOutRows: 0,
					exactSizes: { trainingRows: 100, heldOutRows: 0 },
					description,
				}),
			},
		} as never,
		{
			work: { plan: async (planned: never, who: never) => planJob(planned, who) },
			notes: { of: () => ({}), add() {}, addAcceptance() {} },
			starting: { fetch: async () => undefined },
			code: new TravelingCode({} as never),
			keyChecks: { holds: async () => false, resetHolds: () => {} },
			trials: {
				holds: async () => false,
				waitingBeside: () => [],
				begin() {},
				resetHolds() {},
				reviewOf() {},
			},
			progress: { setState: async () => {} },
			entries: { logDecision: async () => {} },
			exactResults: accepted,
		} as never,
	);
	await Promise.all(jobs.slice(0, 3).map((job) => decisions.byPolicy.decide(job)));
	expect(jobs.map(({ agreement }) => agreement.ownResponse?.accept)).toEqual([true, true, false, undefined]);
	await expect(decisions.byPerson.approve(jobs[3] as JobRuntime)).rejects.toThrow(/our policy allows 2/);
});

it("tells whoever has a data set under the safe harbor what comparing its keys means", () => {
	const { spec } = comparison();
	expect(noticesOf(spec, { safeHarbor: true })).toEqual([expect.stringMatching(/patients .* 164\.514/)]);
	expect(noticesOf(spec, {})).toEqual([]);
	expect(
		noticesOf({ ...spec, technique: "secure_mpc", program: { name: "sum" } } as never, { safeHarbor: true }),
	).toEqual([]);
});
