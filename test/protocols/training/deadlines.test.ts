/** Deadlines that wait for participants while they work, and the limits of that. */
import { describe, expect, test } from "vitest";
import { SharedLinks } from "#bench/aggregation/sharedLinks.ts";
import { DEFAULT_TIMING } from "#protocols/aggregation/index.ts";
import type { TrainingJobOptions, TrainingMessage } from "#protocols/training/index.ts";
import { Patience } from "#protocols/training/patience.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/** Five members with a node's default deadlines. */
class PatientJob extends JobSimulation {
	/** The time at which each round was certified. */
	readonly certifiedMs: number[] = [];
	readonly linkBytes: Map<string, Map<string, number>>;

	constructor(
		settings: JobSimulationOptions = {},
		more: Partial<TrainingJobOptions> = {},
		awaitsTraining = true,
	) {
		const linkBytes = new Map<string, Map<string, number>>();
		super({
			fast: true,
			configure: ({ voidAfterMs: _, ...options }) => ({
				...options,
				phaseTimeoutMs: 5000,
				timing: DEFAULT_TIMING,
				patience: {
					awaitsTraining,

					linkBytes: () => new Map(linkBytes.get(options.self.peer)),
				},
				...more,
			}),
			...settings,
		});
		this.linkBytes = linkBytes;
		for (const peer of this.peers) linkBytes.set(peer, new Map(this.peers.map((other) => [other, 0])));
		this.simulation.onOutput((_, output, nowMs) => {
			if (output.kind === "round") this.certifiedMs[output.content.round] ??= nowMs;
		});
	}

	get follower(): number {
		return (this.coordinator + 1) % this.peers.length;
	}

	/** For each round, its attempt and the number of its survivors. */
	get outcomes(): string[] {
		return this.check().map(({ attempt, survivors }) => `${attempt}: ${survivors.length}`);
	}

	/** A member says for good that it is busy, and sends no input. */
	stall(index: number, fromRound = 0): void {
		const from = this.peer(index);
		this.simulation.intercept(({ from: sender, message }) => {
			const isInput =
				message.kind === "sum" && message.round >= fromRound && /input/.test(this.kind(message));
			return sender === from && isInput ? [] : undefined;
		});
		this.claim(index, [...this.peers.keys()].toSpliced(index, 1));
	}

	/** A member tells some others for a while that it is busy. */
	claim(index: number, readers: readonly number[], untilMs = Infinity, activity = "computing"): void {
		const message = { kind: "working", activity } as TrainingMessage;
		const repeat = () => {
			for (const to of readers)
				this.simulation.inject({ from: this.peer(index), to: this.peer(to), message });
			if (this.simulation.nowMs < untilMs) this.simulation.at(this.simulation.nowMs + 4000, repeat);
		};
		this.simulation.at(0, repeat);
	}

	/** The number of statements against a leader. */
	get skips(): number {
		return [...this.sent].reduce((sum, [key, count]) => sum + (key.endsWith("/skip") ? count : 0), 0);
	}

	/**
	 * Sends payloads through shared links, in parts. Like a job's channel, it skips one that is in transit.
	 * @param only the member whose link is slow; all by default
	 */
	throttle(megabits: number, only?: number): { sentBytes: number } {
		type Part = { from: string; to: string; sizeBytes: number; arrive?: () => void };
		const network = {
			at: (atMs: number, action: () => void) => this.simulation.at(atMs, action),
			inject: ({ message: { from, to, sizeBytes, arrive } }: { message: Part }) => {
				for (const [one, other] of [
					[from, to],
					[to, from],
				] as const)
					this.linkBytes.get(one)!.set(other, this.linkBytes.get(one)!.get(other)! + sizeBytes);
				arrive?.();
			},
		};
		const clock = Object.defineProperty(network, "nowMs", { get: () => this.simulation.nowMs });
		const links = new SharedLinks<Part>(clock as never, 125 * megabits);
		const inTransit = new Map(this.peers.map((peer) => [peer, new Set<Uint8Array>()]));
		const total = { sentBytes: 0 };

		this.simulation.intercept((envelope) => {
			const { from, to, blob } = envelope;
			if (blob === undefined) return undefined;
			if (only !== undefined && ![from, to].includes(this.peer(only))) return undefined;
			if (inTransit.get(to)!.has(blob)) return [];
			inTransit.get(to)!.add(blob);
			total.sentBytes += blob.length;
			const arrive = () => {
				inTransit.get(to)!.delete(blob);
				this.simulation.inject(envelope);
			};
			for (let left = blob.length; left > 0; left -= 2 ** 16) {
				const sizeBytes = Math.min(left, 2 ** 16);
				links.send(
					{ from, to, message: { from, to, sizeBytes, ...(left === sizeBytes && { arrive }) } },
					sizeBytes,
				);
			}
			return [];
		});
		return total;
	}
}

const training = (
	msOf: (index: number, round: number) => number,
): NonNullable<JobSimulationOptions["taskMs"]> => {
	return (index, task) => (task.kind === "contribute" ? msOf(index, task.round) : undefined);
};

describe("a round waits", () => {
	// Spec: RND-11
	test.each([0, 1, 2, 3, 4])("for member %i, whose epoch takes 20 times as long", (slow) => {
		const job = new PatientJob({ taskMs: training((index) => (index === slow ? 20_000 : 1000)) });
		job.run();
		expect(job.outcomes).toEqual(["0: 5", "0: 5", "0: 5"]);
		// Rounds after the first stay fast.
		expect(job.sent.get(`${job.coordinator}/open`)).toBeLessThanOrEqual(4);
	});

	test("for epochs of ten minutes, and of over an hour at one site", { tags: "slow" }, () => {
		const taskMs = training((index) => (index === 2 ? 100 : 10) * MINUTE_MS);
		const job = new PatientJob({ members: 3, minimumSurvivors: 2, rounds: 1, taskMs });
		job.run(2 * HOUR_MS);
		expect(job.outcomes).toEqual(["0: 3"]);
	});

	test("for a member that is slow to update its model", () => {
		const job = new PatientJob({
			taskMs: (index, { kind }) => (index === 1 && kind === "apply" ? 30_000 : 1),
		});
		job.run();
		expect(job.outcomes).toEqual(["0: 5", "0: 5", "0: 5"]);
	});

	test("for vectors on links of 5 Mbit/s, and sends each once", { tags: "slow" }, () => {
		const length = 2 ** 20;
		const fast = { isAllowedBy: () => true, isPipelined: true };
		const job = new PatientJob({ length, rounds: 2 }, { fast });
		const links = job.throttle(5);
		job.run();

		expect(job.outcomes).toEqual(["0: 5", "0: 5"]);
		// In either kind of session, eight vectors cross the links.
		expect(links.sentBytes / (3 * length)).toBeCloseTo(2 * 8, 2);
	});

	test("for a leader that takes office while its slow link is busy", { tags: "slow" }, () => {
		const job = new PatientJob({ length: 2 ** 20, rounds: 4, roundsPerEpoch: 1, fast: false });
		job.throttle(2, job.follower);
		job.run();
		expect([job.outcomes, job.skips]).toEqual([["0: 5", "0: 5", "0: 5", "0: 5"], 0]);
	});

	test("for a leader that is still updating its model", () => {
		const job = new PatientJob({
			taskMs: (index, { kind }) => (index === leader && kind === "apply" ? 20_000 : 1),
		});
		const leader = job.coordinator;
		// A large state takes longer to fetch than to compute.
		job.simulation.intercept(({ message }) => (message.kind === "state" ? [] : undefined));
		job.run();
		expect([job.outcomes, job.skips]).toEqual([["0: 5", "0: 5", "0: 5"], 0]);
	});

	test("for a member that checks the masked sum slowly, and sends it once", () => {
		const taskMs = (index: number) => (index === slow ? 10_000 : 1000);
		const job = new PatientJob({ rounds: 1, length: 2 ** 19, taskMs });
		const slow = job.follower;
		job.run();
		expect([job.outcomes, job.sent.get(`${job.coordinator}/propose`)]).toEqual([["0: 5"], 4]);
	});

	// Spec: RND-11
	test("for a slow member after another has used up its own limit", { tags: "slow" }, () => {
		const job = new PatientJob({
			rounds: 1,
			members: 4,
			corruption: 1,
			taskMs: (index, { kind }) => (index === slow && kind === "aggregate" ? 20_000 : 1),
		});
		const [liar, slow] = [job.follower, (job.follower + 1) % 4];
		job.rewrite(liar, "keys", () => null);
		job.claim(liar, [job.coordinator, slow, (slow + 1) % 4]);
		job.run(2 * HOUR_MS);
		expect(job.outcomes).toEqual(["0: 3"]);
	});

	// Spec: RND-11
	test("with its leader, if a member tells only the leader that it is busy", () => {
		const job = new PatientJob({ rounds: 1 });
		job.rewrite(job.follower, "input", () => null);
		job.claim(job.follower, [job.coordinator], 3 * MINUTE_MS);
		job.run();
		expect([job.outcomes, job.skips]).toEqual([["0: 4"], 0]);
	});

	test("with its leader for a buffer that fills after the stall timeout", () => {
		const taskMs = (_: number, { kind }: { kind: string }) => (kind === "prepare" ? 3 * MINUTE_MS : 1);
		const job = new PatientJob({ rounds: 1, taskMs }, { buffer: { capacity: 3, maximumStaleness: 4 } });
		job.run();
		expect([job.outcomes, job.skips]).toEqual([["0: 3"], 0]);
	});

	// Spec: REC-1
	test("for a member that is slow at everything, which then needs no copy of the state", () => {
		const job = new PatientJob({ taskMs: (index) => (index === 1 ? 4000 : 1) });
		job.run();
		expect(job.outcomes).toEqual(["0: 5", "0: 5", "0: 5"]);
		expect([job.sent.get("1/state_request"), job.sent.get("1/fast seeds")]).toEqual([undefined, 8]);
	});

	test("but repeats a lost request meanwhile", () => {
		const job = new PatientJob({ rounds: 1, taskMs: training(() => 30_000) });
		const unlucky = job.follower;
		let lost = 0;
		job.rewrite(job.coordinator, "shareSet", (message, to) =>
			to === unlucky && lost++ === 0 ? null : message,
		);
		job.run();
		expect(job.outcomes).toEqual(["0: 5"]);
		expect(job.certifiedMs[0]).toBeLessThan(33_000);
	});
});

describe("a site that takes 20 times as long as the others is in the sums", () => {
	const SETTINGS = { members: 4, corruption: 1, minimumSurvivors: 3, rounds: 3 };
	const SLOW = (new PatientJob(SETTINGS).coordinator + 1) % 4;
	const taskMs = training((index) => (index === SLOW ? 400_000 : 20_000));
	const sizesOf = (job: PatientJob) => job.check().map(({ survivors }) => survivors.length);

	// Spec: RND-11
	test("after it has missed the first round", () => {
		const job = new PatientJob({ ...SETTINGS, taskMs });
		job.simulation.at(1, () => job.crash(SLOW));
		job.simulation.at(30_000, () => job.restart(SLOW));
		job.run(HOUR_MS);
		expect(sizesOf(job)).toEqual([3, 3, 4]);
	});

	// Spec: RND-11
	test("after it has joined late", () => {
		const beginners = [0, 1, 2, 3].filter((index) => index !== SLOW);
		const job = new PatientJob({ ...SETTINGS, corruption: 0, beginners, taskMs });
		job.simulation.at(30_000, () => job.join([SLOW]));
		job.run(HOUR_MS);
		expect(sizesOf(job)).toEqual([3, 3, 4]);
	});

	// Spec: RND-11
	test("after it was quick at first", () => {
		const taskMs = training((index, round) => (index === SLOW && round === 2 ? 400_000 : 20_000));
		const job = new PatientJob({ ...SETTINGS, taskMs });
		job.run(HOUR_MS);
		expect(sizesOf(job)).toEqual([4, 4, 4]);
	});
});

describe("a participant that says in every round that it is busy", () => {
	const ROUND_MS = 10_000;
	const members = ["self", "other", "slow"];
	const participants = { electorate: { members, corruption: 0 }, length: 1, modulusBits: 24 } as never;

	/** Returns the minutes that each round waits for it. @param isAway whether it is disconnected at a time */
	function minutesWaited(rounds: number, isAway = (_nowMs: number) => false): number[] {
		const options = { awaitsTraining: true, linkBytes: () => new Map() };
		const patience = new Patience("self", options);
		const usual = {
			iteration: 0,
			participants,
			invited: 3,
			leads: true,
			computing: undefined,
		};
		let nowMs = 0;
		return Array.from({ length: rounds }, (_, round) => {
			let waitedMs = 0;
			for (let leftMs = ROUND_MS; leftMs > 0; nowMs += 1000) {
				const connected = new Set(isAway(nowMs) ? ["self", "other"] : members);
				patience.note("slow", "computing", nowMs);
				const { excusedMs } = patience.tick({ ...usual, round, connected }, nowMs);
				waitedMs += excusedMs;
				leftMs -= 1000 - excusedMs;
			}
			return Math.round(waitedMs / MINUTE_MS);
		});
	}

	// Spec: RND-11
	test("has its hour again after the job has run for an hour without it", () => {
		const waited = minutesWaited(HOUR_MS / ROUND_MS + 10);
		const rounds = [...waited.keys()].filter((round) => waited[round]! > 0);
		expect(rounds).toEqual([0, HOUR_MS / ROUND_MS]);
		expect(rounds.map((round) => waited[round])).toEqual([60, 60]);
	});

	// Spec: RND-11
	test("has it again after a restart, but never twice in one round", () => {
		const restartsMs = [10, 20, 30, 70, 80].map((minutes) => minutes * MINUTE_MS);
		const isAway = (nowMs: number) => [...restartsMs, HOUR_MS + 15_000].includes(nowMs);
		expect(minutesWaited(3, isAway)).toEqual([60, 60, 0]);
	});
});

describe("a round does not wait", () => {
	// Spec: RND-10
	test.each(["leader", "follower"])("for a %s that dies while all train", (role) => {
		const job = new PatientJob({ rounds: 1, taskMs: training(() => MINUTE_MS) });
		const victim = role === "leader" ? job.coordinator : job.follower;
		job.simulation.at(20_000, () => job.crash(victim));
		job.run();
		expect(job.outcomes).toEqual([`${role === "leader" ? 1 : 0}: 4`]);
		expect(job.certifiedMs[0]).toBeLessThan(MINUTE_MS + 3000);
	});

	// Spec: RND-10
	test("for a member that is silent without being busy", () => {
		const job = new PatientJob({ rounds: 1 });
		job.rewrite(job.follower, "input", () => null);
		job.run();
		expect(job.outcomes).toEqual(["0: 4"]);
		expect(job.certifiedMs[0]).toBeLessThan(7000);
	});

	// Spec: RND-11
	test("for training beyond a stated contribution timeout", () => {
		const taskMs = training((index) => (index === 1 ? 20_000 : 1000));
		const job = new PatientJob({ rounds: 1, taskMs }, { contributionTimeoutMs: 8000 }, false);
		job.run();
		expect(job.outcomes).toEqual(["0: 4"]);
	});

	// Spec: RND-11
	test("longer than an hour for a member that only claims progress, and not again", { tags: "slow" }, () => {
		const job = new PatientJob({ members: 4, minimumSurvivors: 3, corruption: 1 });
		job.stall(job.follower);
		job.run(2 * HOUR_MS);

		expect(job.outcomes).toEqual(["0: 3", "0: 3", "0: 3"]);
		expect(job.certifiedMs[0]).toBeGreaterThan(HOUR_MS);
		expect(job.certifiedMs[2]).toBeLessThan(HOUR_MS + MINUTE_MS);
	});

	// Spec: RND-11
	test("longer than an hour for a leader that only says that it waits", { tags: "slow" }, () => {
		const job = new PatientJob({ rounds: 1, members: 4, corruption: 1 });
		const leader = job.coordinator;
		const others = [0, 1, 2, 3].filter((index) => index !== leader);
		job.simulation.intercept(({ from, message }) =>
			from === job.peer(leader) && !/heartbeat|working/.test(job.kind(message)) ? [] : undefined,
		);
		job.claim(leader, others, Infinity, "waiting");
		job.run(2 * HOUR_MS);
		expect(job.certifiedMs[0]).toBeGreaterThan(HOUR_MS);
		expect(job.certifiedMs[0]).toBeLessThan(HOUR_MS + 2 * MINUTE_MS);
	});

	test("for other traffic, beyond what its own vectors could take", () => {
		const job = new PatientJob({ rounds: 1, length: 2 ** 16 });
		job.rewrite(job.follower, "input", () => null);
		const pump = () => {
			for (const bytes of job.linkBytes.values())
				for (const [peer, count] of bytes) bytes.set(peer, count + 1e6);
			job.simulation.at(job.simulation.nowMs + 500, pump);
		};
		pump();
		job.run();
		expect(job.outcomes).toEqual(["0: 4"]);
		// Five vectors of 192 KiB cross the slowest link four times in 16 s.
		expect(job.certifiedMs[0]).toBeGreaterThan(16_000);
		expect(job.certifiedMs[0]).toBeLessThan(30_000);
	});
});

describe("a notice", () => {
	function noticesOf(job: PatientJob) {
		const notices: { from: string; to: string; message: TrainingMessage; nowMs: number }[] = [];
		job.simulation.intercept(({ from, to, message }, nowMs) => {
			if (message.kind === "working") notices.push({ from, to, message, nowMs });
			return undefined;
		});
		return notices;
	}

	test("is not sent in quick rounds", () => {
		const job = new PatientJob({ taskMs: training(() => 500) });
		const notices = noticesOf(job);
		job.run();
		expect([job.outcomes.length, notices]).toEqual([3, []]);
	});

	// Spec: RND-11
	test("does not tell when training ends before the input is asked for", () => {
		const timesOf = (trainingMs: number) => {
			const job = new PatientJob({ rounds: 1, taskMs: training((index) => (index === 1 ? trainingMs : 1)) });
			const notices = noticesOf(job);
			// The key exchange takes a whole phase.
			job.rewrite(job.coordinator === 2 ? 3 : 2, "keys", () => null);
			job.run();
			return [notices, job.certifiedMs];
		};
		expect(timesOf(4000)).toEqual(timesOf(100));
	});

	test("tells every member who is busy, and with what", () => {
		const job = new PatientJob({ rounds: 1, taskMs: training((index) => (index === 1 ? 20_000 : 1)) });
		job.run(10_000);
		for (const index of job.peers.keys())
			expect([...job.job(index).wait!.busy!]).toMatchObject([[job.peer(1), { activity: "computing" }]]);
	});
});

test("a member's work is timed anew after it has contributed, but not while it is late", () => {
	const patience = new Patience("self", {
		awaitsTraining: true,

		linkBytes: () => new Map(),
	});
	for (const peer of ["prompt", "late"]) patience.note(peer, "computing", 1000);
	patience.forgive(["prompt"], 4000);
	for (const peer of ["prompt", "late"]) patience.note(peer, "computing", 5000);
	expect(patience.busy.get("prompt")?.sinceMs).toBe(4000);
	expect(patience.busy.get("late")?.sinceMs).toBe(1000);
});
