/** Each test has a job refused, follows the remedy in the reason, and checks that the job is then admitted. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { amendedRules } from "#node/federation/rules/rulesFile.ts";
import { requireAmendedRules } from "#node/jobs/admission/amendedRules.ts";
import { requireCharter } from "#node/jobs/admission/charterFloor.ts";
import { refusalByTraining } from "#node/jobs/admission/followUps.ts";
import { requireSameRecords } from "#node/jobs/admission/partRules.ts";
import { requireProposalRoom } from "#node/jobs/admission/resourceLimits.ts";
import { withSumProtection } from "#node/jobs/admission/sumProtection.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import type { Message } from "#test/daemon/remedies/message.ts";
import { provoke, readRefusal } from "../../provokedError.ts";
import { charter, judge, keys, spec } from "../judging.ts";
import { charterOf } from "../oneNode.ts";
import { ComputingNodes } from "../runs/computingNodes.ts";
import { QUERY, STUDY, schema, TRAINING, WAIT, writeTable } from "../runs/wardJobs.ts";

const SLOW = { tags: ["slow"] };
const ACCEPTED = { decision: "accept" };

describe("a job from before an amendment", SLOW, () => {
	const names = ["North", "Harbor", "Lakeside", "Hill", "Valley"];
	const buildCharter = (rules: object, members = keys.length) =>
		charterOf(keys.slice(0, members), rules, names);
	const marked = buildCharter({ membersWithoutRecords: ["Hill"] });
	const usual = buildCharter({});

	it.each([
		["a higher maximumMembers", usual, buildCharter({ maximumMembers: 300 }), "maximumMembers"],
		["a higher minimumCohort", usual, buildCharter({ minimumCohort: 4 }), "minimumCohort"],
		["a new member", buildCharter({}, 4), usual, "1"],
		["a mark's removal", marked, usual, "Hill"],
		["a new mark", usual, marked, "Hill"],
	])("is admitted if it is submitted again after %s", async (_, before, current, named) => {
		const submitUnder = (version: typeof usual) => {
			requireAmendedRules({ spec: spec(), charter: version }, current);
			return requireCharter(spec(), version);
		};
		(await provoke("job.rules_changed", () => submitUnder(before))).find(named);
		expect(submitUnder(current).participants).toBeGreaterThan(3);
	});
});

describe("a job that the policy refuses", SLOW, () => {
	const data = { set: "digits-8x8", description: spec().data.description };
	const buildQuery = (epsilon: number) =>
		checkAnyJob({
			name: "count",
			technique: "query",
			data,
			query: { kind: "count", privacy: { epsilon, delta: 1e-6 } },
		}) as never;
	const readKey = (message: Message) => message.match(/(?<=policy\.)\w+/);
	const readLimit = (message: Message) => Number(message.match(/\d+(\.\d+)?/));

	it.each([
		["maximumEpsilon", (epsilon: number) => spec({ privacy: { epsilon } })],
		["maximumQueryEpsilon", buildQuery],
	])("fits %s with a smaller epsilon, or a higher limit", async (key, buildJob) => {
		const policy = { techniques: ["query", "federated_learning"], [key]: 2 };
		const message = readRefusal("policy.epsilon", await judge({ policy, spec: buildJob(4) }));
		expect(await judge({ policy, spec: buildJob(readLimit(message)) })).toEqual(ACCEPTED);
		expect(await judge({ policy: { ...policy, [readKey(message)]: 4 }, spec: buildJob(4) })).toEqual(
			ACCEPTED,
		);
	});

	it("is accepted once the policy lists its technique", async () => {
		const message = readRefusal("policy.technique", await judge({ policy: { techniques: [] } }));
		const policy = { [readKey(message)]: [message.find("federated_learning")] };
		expect(await judge({ policy })).toEqual(ACCEPTED);
	});

	it("measures for a training once the policy lists the training's technique", () => {
		const measuring = { ...QUERY, followedBy: { epsilon: 2, delta: 1e-6 } };
		const judgeWith = (techniques: string[]) =>
			refusalByTraining({
				spec: measuring,
				charter: charter(),
				policy: { techniques, maximumEpsilon: 8, maximumDelta: 1e-5 },
			} as never);
		const message = readRefusal("policy.technique", judgeWith(["query"]));
		message.find("policy.techniques");
		expect(judgeWith(["query", message.find("federated_learning")])).toBeUndefined();
	});
});

describe("a job that does not fit the federation", SLOW, () => {
	const judgeInPair = (job: ReturnType<typeof spec>, rules: object) =>
		judge({
			members: [2],
			rules,
			spec: withSumProtection(job, charter(rules, keys.slice(0, 2))) as typeof job,
		});

	it("selects a cohort at a member's peer ID", async () => {
		const three = charter(
			{ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } },
			keys.slice(0, 3),
		);
		const selectAt = ({ peer }: { peer: string }) => {
			const data = { set: "ward", maximumRecords: 400, at: { [peer]: { where: "age > 40" } } };
			const job = checkAnyJob({
				name: "common",
				technique: "psi",
				protocol: "shares_of_zero",
				data,
				privacy: { mechanism: "none" },
			});
			return requireCharter(job as never, three);
		};
		(await provoke("job.invalid", () => selectAt(keys[4]!))).findCommand("peers");
		expect(selectAt(three.members[0]!)).toMatchObject({ participants: 3 });
	});

	it("runs between two members after the amendment that it names", async () => {
		const two = charter({}, keys.slice(0, 2));
		const message = await provoke("job.too_few_parties", () => requireCharter(spec(), two));
		const file = {
			minimumCohort: Number(message.match(/(?<=minimumCohort: )\d+/)),
			sumsOfTwo: JSON.parse(message.match(/(?<=sumsOfTwo: )\w+/)),
		};
		expect(await judgeInPair(spec(), amendedRules(two.rules, file))).toEqual(ACCEPTED);
	});

	it("runs between two members without a selection", async () => {
		const rules = { minimumCohort: 2, sumsOfTwo: true };
		const selecting = { ...spec(), selection: { strategy: "uniform", size: 2 } } as never;
		const message = readRefusal("job.too_few_parties", await judgeInPair(selecting, rules));
		message.find("selection");
		const training = { [message.match(/(?<=training\.)\w+/)]: message.find("synchronous") };
		expect(await judgeInPair(spec({ training }), rules)).toEqual(ACCEPTED);
	});
});

describe("a job that lacks room", SLOW, () => {
	it("fits a proposal without its long ignore list", async () => {
		const propose = (more: object) => () =>
			requireProposalRoom({ ...QUERY, data: { set: "ward", description: { ...schema, ...more } } } as never);
		const ignore = Array.from({ length: 4000 }, (_, index) => `laboratory_value_${index}`);
		(await provoke("job.too_large", propose({ ignore }))).find("ignore");
		expect(propose({})).not.toThrow();
	});
});

describe("a study whose part has read other records", SLOW, () => {
	it("starts as a new study", async () => {
		const participants = ["north", "harbor", "lakeside"];
		const part = { job: "part", analyses: [0], members: participants, edition: "monday" };
		const notes = { of: (job: string) => (job === "whole" ? { part } : {}), wholeOf: (job: string) => job };
		const start = (jobId: string) => () =>
			requireSameRecords({ jobId, spec: STUDY, participants } as never, notes, {
				get: () => ({ addedAt: "tuesday" }) as never,
			});
		await provoke("study.other_records", start("whole"));
		expect(start("new")).not.toThrow();
	});
});

/** The first node has no records, and three hospitals follow it. */
async function openFederation({ autoApproveJobs = true, rules = {} } = {}) {
	const files = [0, 1, 2].map((site) => ({ schema, csv: writeTable(site) }));
	const policy = { techniques: ["study", "query", "federated_learning"], autoApproveJobs };
	const all = await ComputingNodes.withFiles(
		"ward",
		[{ schema, organization: "Centre" }, ...files],
		policy,
		rules,
	);
	onTestFinished(() => all.close());
	const jobsAt = (index: number) => all.nodes[index]!.jobs;
	const submit = async (job: object, index = 0) => (await jobsAt(index).submit({ spec: job as never })).id;
	const reach = (state: string, job: string, index: number) =>
		vi.waitFor(async () => expect(await jobsAt(index).status({ job })).toMatchObject({ state }), WAIT);
	const awaitRequest = (job: string, index: number) =>
		vi.waitUntil(
			() =>
				jobsAt(index)
					.waitingForPerson()
					.some(({ jobId }) => jobId === job),
			WAIT,
		);
	return { all, jobsAt, submit, reach, awaitRequest };
}

describe("a job of a member without records", SLOW, () => {
	const plain = { ...TRAINING, training: { rounds: 2 } };
	const keeping = { ...TRAINING, training: { rounds: 2, keep: { every: 1 } } };

	it("completes without the feature, or for the other members only", async () => {
		const { submit, reach } = await openFederation();
		const message = await provoke("job.needs_records", () => submit(keeping));
		message.find("training.keep");
		await reach("completed", await submit(plain), 0);
		await reach(
			"completed",
			await submit({ ...keeping, recipient: message.match(/(?<=`recipient: )\w+/) }),
			1,
		);
	});

	it("completes under a mark without the feature, or if a hospital submits it", async () => {
		const { submit, reach } = await openFederation({ rules: { membersWithoutRecords: ["Centre"] } });
		(await provoke("job.needs_records", () => submit(keeping))).find("training.keep");
		await reach("completed", await submit(plain), 0);
		await reach("completed", await submit(keeping, 1), 1);
	});

	it("completes once it no longer waits for its submitter", async () => {
		const { all, submit, reach } = await openFederation();
		const waitFor = all.keys.map(({ peer }) => peer);
		(await provoke("job.invalid", () => submit({ ...QUERY, waitFor }))).find("waitFor");
		await reach("completed", await submit({ ...QUERY, waitFor: waitFor.slice(1) }), 0);
	});

	it("is aborted instead of rejected", async () => {
		const { jobsAt, submit, reach, awaitRequest } = await openFederation({ autoApproveJobs: false });
		const job = await submit(QUERY);
		await awaitRequest(job, 1);
		(await provoke("job.decided", () => jobsAt(0).reject({ job }))).findCommand("job abort");
		await jobsAt(0).abort({ job });
		await reach("aborted", job, 1);
	});
});

describe("an expired proposal", SLOW, () => {
	it("is approved if it is submitted again", async () => {
		const { jobsAt, submit, reach, awaitRequest } = await openFederation({ autoApproveJobs: false });
		const expired = await submit({ ...QUERY, expires: "1h" });
		await awaitRequest(expired, 1);
		const { now } = Date;
		const clock = vi.spyOn(Date, "now").mockImplementation(() => now() + 7_200_000);
		onTestFinished(() => clock.mockRestore());
		expect((await provoke("job.ended", () => jobsAt(1).approve({ job: expired }))).text).toContain(
			"submit it again",
		);
		clock.mockRestore();

		const job = await submit({ ...QUERY, expires: "1h" });
		for (const index of [1, 2, 3]) {
			await awaitRequest(job, index);
			await jobsAt(index).approve({ job });
		}
		await reach("completed", job, 0);
	});
});
