/** How admission uses a standing approval that covers every job, as long as it has room. */
import { expect, it, vi } from "vitest";
import { connectDecisions } from "#node/jobs/decisions/index.ts";
import type { JobRuntime } from "#node/jobs/runtime/jobRuntime.ts";
import type { Decision } from "#node/jobs/state/auditEntries.ts";
import { planJob } from "../../src/catalog/jobPlan.ts";
import { schemaOf, jobOf as studyOf } from "../../src/techniques/study/trial/trying.ts";
import { charter, keys, spec } from "../jobs/judging.ts";

const rules = charter({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
const exact = (model: object = {}) => ({ ...spec({ model }), privacy: { mechanism: "none" } });

function jobOf(ownSpec: object = exact(), submitter = keys[1]!.peer): JobRuntime {
	const agreement: { ownResponse?: object; isOpen: boolean } = { isOpen: true };
	const respond = (accept: boolean) => Object.assign(agreement, { ownResponse: { accept } });
	const proposal = { submitter };
	return { jobId: "job", spec: ownSpec, charter: rules, proposal, agreement, respond, hold() {} } as never;
}

function nodeWith(changed: { options?: object; parts?: object; policy?: object } = {}) {
	const approval = { room: 1 };
	const limits = { maximumParameters: 1e6, maximumMemoryMiB: 4096, exactResultsPerYear: 100 };
	const records = { trainingRows: 300, heldOutRows: 75, description: spec().data.description };
	const options = {
		self: keys[0],
		policy: { techniques: ["federated_learning"], dataSets: "all", ...limits, ...changed.policy },
		approvals: { covering: () => (approval.room > 0 ? { id: "a" } : undefined) },
		charter: () => rules,
		limits: { messageBytes: 2 ** 26 },
		store: { space: { hasRoomFor: async () => true } },
		budgets: { ledger: { account: () => ({}), tokenOf() {} }, commitments: { besides: () => [] } },
		datasets: { get: () => undefined, forAdmission: () => ({ ...records, exactSizes: records }) },
		publish: vi.fn(),
		...changed.options,
	};
	const parts = {
		work: { plan: async (planned: never, who: never) => planJob(planned, who) },
		starting: { fetch: async () => undefined },
		code: { refusal() {}, verdictOn: async (_: unknown, verdict: unknown) => verdict },
		keyChecks: { holds: async () => false, resetHolds() {} },
		trials: { holds: async () => false, waitingBeside: () => [], begin() {}, resetHolds() {}, reviewOf() {} },
		progress: { setState: async () => {} },
		entries: {
			async logDecision(_job: unknown, _accepts: boolean, { standingApproval }: Decision) {
				if (standingApproval !== undefined) approval.room--;
			},
		},
		notes: { of: () => ({}), add() {}, addAcceptance() {} },
		exactResults: () => 0,
		...changed.parts,
	};
	return { approval, decisions: connectDecisions(options as never, parts as never) };
}

it("accepts one of two jobs that are judged at once and fit only alone", async () => {
	const { decisions } = nodeWith();
	const jobs = [jobOf(), jobOf()];
	await Promise.all(jobs.map((job) => decisions.byPolicy.decide(job)));
	expect(jobs.map(({ agreement }) => agreement.ownResponse)).toEqual([{ accept: true }, undefined]);
});

it.each([
	["crafted starting parameters", {}, exact({ start: "ab".repeat(32) })],
	["new code", { parts: { code: { refusal() {}, verdictOn: async () => ({ decision: "ask" }) } } }, exact()],
	["records that hold it", { parts: { keyChecks: { holds: async () => true } } }, exact()],
	["an unconfirmed charter", { options: { holdsJobs: () => true } }, exact()],
])("leaves a job with %s to a person", async (_, changed, ownSpec) => {
	const { decisions, approval } = nodeWith(changed);
	const job = jobOf(ownSpec);
	await decisions.byPolicy.decide(job);
	await decisions.byPolicy.reconsider(job);
	expect([decisions.byPolicy.isLeftToPerson(job), approval.room]).toEqual([true, 1]);
});

function withFileApproval(options: object = {}) {
	const followUps = {
		nameCategories: () => undefined,
		...{ isEarly: () => false, isReviewed: () => false, requireFile() {} },
		claim: vi.fn(async () => "measurement"),
		noteDecision: vi.fn(async () => {}),
	};
	const parts = {
		code: { refusal() {}, verdictOn: async (_: unknown, verdict: unknown) => verdict, requireReady() {} },
		keyChecks: { resetHolds() {}, holds: async () => false },
	};
	return { followUps, ...nodeWith({ options: { followUps, approvals: undefined, ...options }, parts }) };
}

it("lets an approval with a file cover a job under the charter in force, once that is confirmed", async () => {
	const inForce = { ...rules, version: rules.version + 1 };
	let isHeld = true;
	const { decisions, followUps } = withFileApproval({ charter: () => inForce, holdsJobs: () => isHeld });
	const [held, covered] = [jobOf(), jobOf()];
	await decisions.byPolicy.decide(held);
	expect(decisions.byPolicy.isLeftToPerson(held)).toBe(true);
	expect(followUps.claim).not.toHaveBeenCalled();

	isHeld = false;
	await decisions.byPolicy.decide(covered);
	expect(covered.agreement.ownResponse).toEqual({ accept: true });
	expect(followUps.claim.mock.lastCall?.at(2)).toBe(inForce);
});

it.each(["approve", "reject"] as const)(
	"tells the approvals with a file when a person decides to %s",
	async (verb) => {
		const { decisions, followUps } = withFileApproval();
		const job = jobOf();
		await decisions.byPerson[verb](job);
		expect(followUps.noteDecision).toHaveBeenCalledWith(job);
	},
);

function withFlaggedStudy() {
	const description = schemaOf({ age: [20, 30] });
	const trials = {
		begin() {},
		isFlagged: () => true,
		holds: vi.fn(async () => true),
		releases: vi.fn(async () => false),
		resetHolds() {},
		waitingBeside: () => [],
		isComparedWithAll: () => true,
	};
	const code = {
		verdictOn: async (_: unknown, verdict: unknown) => verdict,
		requireReady: vi.fn(async () => {}),
	};
	const { decisions, approval } = nodeWith({ parts: { trials, code } });
	vi.spyOn(decisions.judge, "judge").mockResolvedValue({ decision: "ask", isRoutine: true });
	const job = jobOf(studyOf(description, { analyses: [{ kind: "table_one", columns: ["age"] }] }));
	return { decisions, approval, trials, code, job };
}

it("counts the hold of a flagged study once, also if it first waited for a share", async () => {
	const { decisions, approval, trials, job } = withFlaggedStudy();
	approval.room = 0;
	await decisions.byPolicy.decide(job);

	// The submitter frees the share by aborting another job, and sees whether this one still waits.
	approval.room = 1;
	await decisions.byPolicy.reconsider(job);
	await decisions.byPolicy.reconsider(job);
	expect([decisions.byPolicy.isLeftToPerson(job), trials.holds.mock.calls.length]).toEqual([true, 1]);
	expect(trials.releases).not.toHaveBeenCalled();
});

it("tries a held study once after a rejection", async () => {
	const { decisions, trials, job } = withFlaggedStudy();
	await decisions.byPolicy.decide(job);
	await decisions.byPerson.reject(jobOf(job.spec));
	await decisions.byPolicy.reconsider(job);
	await decisions.byPolicy.reconsider(job);
	expect([decisions.byPolicy.isLeftToPerson(job), trials.releases.mock.calls.length]).toEqual([true, 1]);
});

it("answers once if a study is released during its approval", async () => {
	const { decisions, trials, code, job } = withFlaggedStudy();
	const respond = vi.spyOn(job, "respond");
	await decisions.byPolicy.decide(job);
	await decisions.byPerson.reject(jobOf(job.spec));

	trials.releases.mockResolvedValue(true);
	code.requireReady.mockImplementation(() => decisions.byPolicy.reconsider(job));
	await decisions.byPerson.approve(job);
	expect(respond).toHaveBeenCalledOnce();
});

it("fails an approval that a rejection has overtaken", async () => {
	const { decisions, code, job } = withFlaggedStudy();
	code.requireReady.mockImplementation(() => decisions.byPerson.reject(job));
	await expect(decisions.byPerson.approve(job)).rejects.toMatchObject({ code: "job.decided" });
});

it("does not record its own job with crafted starting parameters as approved", async () => {
	const { decisions, approval } = nodeWith();
	const job = Object.assign(jobOf(exact({ start: "ab".repeat(32) }), keys[0]!.peer), { isFromAdmin: true });
	await decisions.byPolicy.decide(job);
	expect([job.agreement.ownResponse, approval.room]).toEqual([{ accept: true }, 1]);
});

it("does not override a refusal by the policy", async () => {
	const { decisions, approval } = nodeWith({ policy: { exactDisclosures: "refuse" } });
	const job = jobOf();
	await decisions.byPolicy.decide(job);
	expect([job.agreement.ownResponse, approval.room]).toEqual([{ accept: false }, 1]);
});

it("accepts a job that was being judged when the approval was granted", async () => {
	const granted = Promise.withResolvers<void>();
	const verdictOn = async (_: unknown, verdict: unknown) => {
		approval.room = 1;
		granted.resolve();
		return verdict;
	};
	const { decisions, approval } = nodeWith({ parts: { code: { refusal() {}, verdictOn } } });
	approval.room = 0;
	const job = jobOf();
	await Promise.all([
		decisions.byPolicy.decide(job),
		granted.promise.then(() => decisions.byPolicy.reconsider(job)),
	]);
	expect(job.agreement.ownResponse).toEqual({ accept: true });
});

it.each([
	["policy", "allow", true],
	["policy", "require_approval", false],
	["person", "require_approval", true],
] as const)(
	"after a study's acceptance by %s, with %s now, accepts its part: %s",
	async (by, exactDisclosures, accept) => {
		const { decisions } = nodeWith({
			options: { approvals: undefined },
			policy: { autoApproveJobs: true, exactDisclosures },
		});
		const part = jobOf();
		await decisions.byPolicy.answerPart(part, { by }, () => undefined);
		expect(part.agreement.ownResponse).toEqual({ accept });
	},
);
