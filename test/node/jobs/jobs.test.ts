import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { type PeerId, type SigningKey, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import {
	type AgreementMessage,
	JobAgreement,
	type JobProposal,
	jobIdOf,
	signProposal,
} from "#protocols/agreement/index.ts";
import { charterHash, electorateOf } from "#protocols/federation/index.ts";
import { JobSimulation } from "../../protocols/training/jobSimulation.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";
import { charterOf, OneNode } from "./oneNode.ts";

let node: OneNode;

beforeEach(async () => {
	node = new OneNode();
	await node.open();
});

afterEach(() => node.end());

describe("a node that starts again", () => {
	it("takes each job up once, whoever speaks of it before it has done so", async () => {
		const proposals = [node.proposal(1), node.proposal(2)];
		for (const proposal of proposals) node.hear(1, proposal);
		await node.untilAnswered(...proposals);
		await node.close();
		node.whenListening = () => {
			for (const proposal of proposals) node.hear(1, proposal);
		};
		await node.open();
		const last = node.proposal(1);
		node.hear(1, last);
		await node.untilAnswered(last);
		const journal = await node.journal();
		// Each proposal and its one answer: a second life of a job would have written both again.
		for (const proposal of [...proposals, last])
			expect(journal.get(`agreement/${jobIdOf(proposal)}`)).toHaveLength(2);
		expect(node.fatal).toEqual([]);
	});

	it("deletes what jobs needed on the disk that had ended when it was killed, and nothing else", async () => {
		const refused = node.proposal(1);
		node.hear(1, refused);
		await node.untilAnswered(refused);
		await vi.waitUntil(async () => (await node.jobs.show({ job: jobIdOf(refused) })).state === "rejected");
		await node.close();
		const files = [jobIdOf(refused), "under way"].map((job) => node.filesOf(job));
		for (const folder of files) await mkdir(join(folder, "keys"), { recursive: true });
		await node.open();
		expect(files.map((folder) => existsSync(folder))).toEqual([false, true]);
	});
});

it("takes a proposal up only from a member of the charter that it names", async () => {
	const [left, joined] = [signingKeyFromSeed(randomBytes(32)), node.keys[4]!];
	const earlier = { ...charterOf(node.keys.with(4, left)), version: node.charter.version - 1 };
	node.earlierCharters.push(earlier);
	const proposals = [left, joined].flatMap((key) =>
		[earlier, node.charter].map((charter) =>
			signProposal(key, { ...node.proposal(1), charterHash: charterHash(charter) }),
		),
	);
	for (const proposal of proposals) node.hear(1, proposal);
	expect(proposals.map((proposal) => node.jobs.known.has(jobIdOf(proposal)))).toEqual([
		true,
		false,
		false,
		true,
	]);
	await node.untilAnswered(proposals[0]!, proposals[3]!);
	expect(node.fatal).toEqual([]);
});

it("proposes no job whose slack exceeds its delta", async () => {
	node.rules = { privacyFloor: { maximumEpsilon: 50 } };
	await node.close();
	await node.open();
	const submit = (epsilon: number) => {
		const job = digitsJob({ privacy: { epsilon, delta: 1e-6, samplingRate: 0.3 }, training: { rounds: 5 } });
		return node.jobs.submit({
			spec: { ...job, recipient: "none", robustness: { mode: "norm_bound", clientMomentum: 0 } } as never,
		});
	};

	await expect(submit(34.1)).rejects.toThrow("rare events");
	expect(node.said).toEqual([]);
	await expect(submit(34)).resolves.toHaveProperty("id");
});

it("tells the approver that a job names an earlier charter", async () => {
	node.hasData = true;
	const earlier = { ...charterOf(node.keys, { privacyFloor: { maximumEpsilon: 50 } }), version: 4 };
	node.earlierCharters.push(earlier);
	const notices = [earlier, node.charter].map(async (charter) => {
		const proposal = signProposal(node.keys[1]!, { ...node.proposal(1), charterHash: charterHash(charter) });
		node.hear(1, proposal);
		const { notices = [] } = await node.jobs.show({ job: jobIdOf(proposal) });
		return notices.filter((notice) => notice.includes("charter version"));
	});
	expect(await Promise.all(notices)).toEqual([
		[expect.stringMatching(/version 4, but version 5 .*maximumEpsilon: 8 instead of 50/)],
		[],
	]);
});

it("drops a job that it cannot read, and does not answer", async () => {
	const proposal = node.proposal(1, { ...digitsJob(), novel: true } as never);
	node.hear(1, proposal);
	await expect(node.jobs.show({ job: jobIdOf(proposal) })).rejects.toMatchObject({ code: "job.not_found" });
	expect(node.said).toEqual([]);
});

it("takes no proposal up whose time is none", async () => {
	const sound = node.proposal(1);
	node.hear(1, signProposal(node.keys[1]!, { ...sound, createdAt: "yesterday" }));
	node.hear(1, sound);
	await node.untilAnswered(sound);
	expect(node.fatal).toEqual([]);
	expect(await node.jobs.list()).toMatchObject([{ id: jobIdOf(sound) }]);
});

it("asks nobody about a training that the others have finished, nor after a restart", async () => {
	node.hasData = true;
	const [finished, open] = [node.proposal(1), node.proposal(1)];
	const waiting = () => node.jobs.waitingForPerson().map(({ proposal }) => jobIdOf(proposal));
	for (const proposal of [finished, open]) node.hear(1, proposal);
	await expect.poll(waiting, { timeout: 30_000 }).toHaveLength(2);
	for (const member of [1, 2, 3]) node.hear(member, finished, { kind: "over" });
	const reason = async () => (await node.jobs.show({ job: jobIdOf(finished) })).reason;
	await expect.poll(reason, { timeout: 30_000 }).toContain("without this organization");
	await node.close();
	await node.open();
	await expect(node.jobs.approve({ job: jobIdOf(finished) })).rejects.toMatchObject({ code: "job.decided" });
	await expect.poll(waiting, { timeout: 30_000 }).toEqual([jobIdOf(open)]);
});

it("tells all rounds of a job though a start reads the last ones alone, also when its index is lost", {
	tags: "slow",
}, async () => {
	const proposal = node.proposal(1);
	node.hear(1, proposal);
	await node.untilAnswered(proposal);
	const job = jobIdOf(proposal);
	const rounds = new JobSimulation({ rounds: 5 });
	rounds.run();
	await node.write(`training/${job}`, rounds.simulation.durable(rounds.peer(0)));
	const told = async () => (await node.jobs.show({ job })).history.map(({ round }) => round);
	for (const lose of [true, false, true]) {
		await node.close();
		if (lose) await node.loseIndex();
		await node.open();
		expect(await told()).toEqual([0, 1, 2, 3, 4]);
	}
});

/** These members accept a job and start it. @returns each one's agreement, and what it has written down */
function startedBy(keys: readonly SigningKey[], proposal: JobProposal) {
	const written = new Map(keys.map(({ peer }) => [peer, [] as Uint8Array[]]));
	const agreements = new Map(
		keys.map((self) => [
			self.peer,
			new JobAgreement({
				self,
				proposal,
				electorate: electorateOf(node.charter),
				minimumCohort: 3,
				gatherMs: 1000,
				leaderTimeoutMs: 3000,
				random: randomBytes,
				writeAheads: [],
			}),
		]),
	);
	const steps: { from: PeerId; effects: ReturnType<JobAgreement["start"]> }[] = [];
	const each = (step: (agreement: JobAgreement) => ReturnType<JobAgreement["start"]>) => {
		for (const [from, agreement] of agreements) steps.push({ from, effects: step(agreement) });
		for (let next = steps.shift(); next !== undefined; next = steps.shift()) {
			written.get(next.from)?.push(...(next.effects.persist ?? []));
			for (const { to, message } of next.effects.send ?? []) {
				const effects = agreements.get(to)?.receive(next.from, message, nowMs);
				if (effects !== undefined) steps.push({ from: to, effects });
			}
		}
	};
	let nowMs = 0;
	each((agreement) => agreement.start(nowMs));
	each((agreement) => agreement.respond(true, "", nowMs));
	for (; nowMs < 60_000 && [...agreements.values()].some(({ started }) => !started); nowMs += 250)
		each((agreement) => agreement.expired("tick", nowMs));
	return { agreements, written, nowMs };
}

/** Everybody but the node accepts a job and starts it. @returns what its submitter then tells the node */
function startedWithoutNode(proposal: JobProposal): AgreementMessage[] {
	const others = node.keys.slice(1);
	const { agreements, nowMs } = startedBy(others, proposal);
	const submitter = agreements.get(others[0]!.peer) as JobAgreement;
	expect(submitter.started).toBeDefined();
	const asked: AgreementMessage = { kind: "proposal", proposal, generation: 0 };
	const answers = submitter.receive(node.keys[0]?.peer ?? "", asked, nowMs).send ?? [];
	return [asked, ...answers.map(({ message }) => message)];
}

const REMOVED = [
	{
		option: "robustness.mode bucketed",
		keys: {
			robustness: { mode: "bucketed", rule: "trimmed_mean", attackers: 1, bucketSize: 2, clientMomentum: 0 },
		},
		instead: "{mode: secret_sharing, rule: trimmed_mean, attackers: 1}",
	},
	{
		option: "robustness.mode strict",
		keys: { robustness: { mode: "strict", attackers: 1, clientMomentum: 0 } },
		instead: "Use robustness: {mode: reputation}",
	},
	{
		option: "compression.sketch",
		keys: {
			compression: {
				rotation: "hadamard",
				coordinates: "all",
				errorFeedback: false,
				sketch: { rows: 5, columns: 50, recovered: 10, momentum: 0 },
			},
		},
		instead: "{coordinates: random, count: 250, errorFeedback: true}",
	},
] as const;

describe.each(REMOVED)("a job with $option", ({ option, keys, instead }) => {
	const proposal = () => {
		const job = digitsJob({ privacy: { mechanism: "none" }, training: { algorithm: "fedavg", rounds: 3 } });
		return node.proposal(1, { ...job, ...keys });
	};

	/** The node comes back with the job under way, after so many rounds. */
	async function reopenedAfter(rounds: number, under = proposal()): Promise<string> {
		const job = jobIdOf(under);
		const { written } = startedBy(node.keys, under);
		await node.write(`agreement/${job}`, written.get(node.keys[0]!.peer) ?? []);
		if (rounds > 0) {
			const simulation = new JobSimulation({ rounds });
			simulation.run();
			await node.write(`training/${job}`, simulation.simulation.durable(simulation.peer(0)));
		}
		await node.close();
		// Else a start takes the last rounds alone from the journal.
		await node.loseIndex();
		await node.open();
		return job;
	}

	it("that is over is shown as it was", { tags: "slow" }, async () => {
		const job = await reopenedAfter(3);
		const { state, history } = await node.jobs.show({ job });
		expect(state).not.toBe("failed");
		expect(history).toHaveLength(3);
		expect(node.fatal).toEqual([]);
	});

	it("that a member proposes is refused by name", async () => {
		const late = proposal();
		node.rules = { privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } };
		await node.close();
		await node.open();
		node.hear(1, late);
		await node.untilAnswered(late);
		const [answer] = node.said.flatMap(({ message }) =>
			message.kind === "response" ? [message.response] : [],
		);
		expect(answer).toMatchObject({ accept: false, reason: expect.stringContaining(option) });
		expect(answer!.reason).toContain(instead);
	});
});

describe("a member that proposes many jobs", () => {
	it("gets no more of them into memory and journal than it may, when they are refused", async () => {
		const flood = Array.from({ length: 100 }, () => node.proposal(1));
		for (const proposal of flood) node.hear(1, proposal);
		const other = node.proposal(2);
		node.hear(2, other);
		await node.untilAnswered(...flood.slice(0, 32), other);
		expect(await node.jobs.list()).toHaveLength(33);
		const kinds = [...(await node.journal()).keys()].filter((kind) => kind.startsWith("agreement/"));
		expect(kinds).toHaveLength(33);
		// An hour later there is room again: the oldest make way, for good.
		node.nowMs += 3_600_000;
		const later = flood.slice(40, 50);
		for (const proposal of later) node.hear(1, proposal);
		await node.untilAnswered(...later);
		await vi.waitUntil(async () => (await node.jobs.list()).length === 33, { timeout: 30_000 });
		const listed = (await node.jobs.list()).map(({ id }) => id);
		expect(listed).toEqual(expect.arrayContaining(later.map(jobIdOf)));
		await node.close();
		await node.open();
		for (const proposal of flood.slice(0, 10)) node.hear(1, proposal);
		expect((await node.jobs.list()).map(({ id }) => id).sort()).toEqual(listed.sort());
	});

	it("is heard again after a node has missed any number of them", { tags: "slow" }, async () => {
		node.hasData = true;
		for (let count = 0; count < 33; count++) {
			const proposal = node.proposal(1);
			for (const message of startedWithoutNode(proposal)) node.hear(1, proposal, message);
		}
		const missed = async () =>
			(await node.jobs.list()).filter(({ reason }) => reason?.includes("without this organization"));
		await vi.waitUntil(async () => (await missed()).length === 33, { timeout: 30_000 });
		const next = node.proposal(1);
		node.hear(1, next);
		expect(await node.jobs.approve({ job: jobIdOf(next) })).toMatchObject({ state: "proposed" });
		await node.untilAnswered(next);
	});
});
