/**
 * Generates a scenario from a seed. It has a few jobs, and a random subset of the other kinds of steps, each of which
 * falls before a job, into one, or after the last. Most steps concern one site, since faults matter when they combine.
 */
import { RandomStream } from "../runtime/system/randomness.ts";
import type { JobRecord } from "./history.ts";
import { CHANCES, FAULT_CHANCES, JOB_CHANCES, STEP_KINDS, THEMES } from "./kinds.ts";
import type { Action, Fault, Scenario, Step, StepKind, Wait } from "./scenario.ts";
import { aimCrash, type Variant, varyScenario } from "./variants.ts";

export interface Restrictions {
	/** Every scenario has these kinds of steps. */
	readonly with?: readonly StepKind[];
	readonly without?: readonly StepKind[];
	readonly members?: number;
	readonly variant?: Variant;
	/** Limits the time that a slow site takes for a contribution. Long scenarios cost the most CPU time. */
	readonly slowestSeconds?: number;
}

const MEMBER_WEIGHTS = { 2: 10, 3: 67, 4: 17, 5: 4, 6: 1, 7: 1 };
const DURATIONS_MS = [100, 1000, 3000, 10_000, 30_000, 30_000, 60_000, 120_000, 400_000];
const MAXIMUM_BURST = 6;
const BURST_DURATIONS_MS = [100, 100, 1000, 3000];
const CRASHES: readonly StepKind[] = ["kill", "powerCut"];
/** The faults that leave no damage once they end. */
const PASSING: readonly StepKind[] = [...CRASHES, "stop", "pause", "cut", "partition", "ioError"];
const PERMANENT_CHANCE = 0.3;
const THEME_CHANCE = 0.5;
const FOCUS_CHANCE = 0.7;
/** Slightly more writes and syncs than a member makes, so that a crash can also follow the last one. */
const WRITES_PER_JOB = 66;
const WRITES_PER_ROUND = 27;
/** The kinds whose effect shows only over several jobs. */
const LASTING: readonly StepKind[] = ["limit", "restore", "register"];
/** The kinds that describe a site or a link more often than an accident, and so tend to precede the jobs. */
const EARLY: readonly StepKind[] = ["limit", "slowSite", "slowLink", "clock"];

export function generateScenario(seed: number, restrictions: Restrictions = {}): Scenario {
	const scenario = new Generator(seed, restrictions).generate();
	// A variant may drop a step that is required, or add one that is excluded.
	const varied = varyScenario(scenario, restrictions.variant);
	const hasStep = (kind: StepKind) => varied.steps.some((step) => step.kind === kind);
	const { with: required = [], without = [] } = restrictions;
	return required.every(hasStep) && !without.some(hasStep) ? varied : scenario;
}

class Generator {
	readonly #seed: number;
	readonly #random: RandomStream;
	readonly #members: number;
	readonly #slowestMs: number;
	readonly #focus: number;
	readonly #epsilon: number;
	readonly #kinds: StepKind[];
	readonly #datasets = ["patients"];

	constructor(seed: number, restrictions: Restrictions) {
		this.#seed = seed;
		this.#random = new RandomStream(`${seed}/steps`);
		const sizes = Object.entries(MEMBER_WEIGHTS).flatMap(([size, weight]) =>
			Array(weight).fill(Number(size)),
		);
		this.#members = restrictions.members ?? this.#pick<number>(sizes);
		this.#slowestMs = 1000 * (restrictions.slowestSeconds ?? Infinity);
		this.#focus = this.#random.below(this.#members);
		this.#epsilon = this.#pick([0.5, 1, 2]);
		this.#kinds = this.#chooseKinds(restrictions);
	}

	generate(): Scenario {
		const members = this.#members;
		const jobKinds = this.#kinds.filter((kind) => kind in JOB_CHANCES);
		const isLasting = this.#kinds.some((kind) => LASTING.includes(kind));
		const slots = this.#placeKinds(this.#pick(isLasting ? [2, 2, 3] : [1, 1, 1, 2]));
		const decisions = this.#kinds.filter((kind) => kind === "approve" || kind === "reject");
		const manual = decisions.length > 0 ? [this.#pickSite()] : [];
		const hasExact = this.#chance(0.2);

		const steps: Step[] = [];
		for (const [slot, kinds] of slots.entries()) {
			const label = Math.floor(slot / 2) + 1;
			if (slot % 2 === 0) {
				for (const kind of kinds) steps.push({ ...this.#createStep(kind, label - 1), afterQuiet: true });
				continue;
			}
			const isConcurrent = slots[slot - 1]?.length === 0 && this.#chance(0.35);
			const job = this.#createJob(this.#pick(jobKinds), label, hasExact && this.#chance(0.7));
			steps.push({ ...job, ...(slot > 1 && isConcurrent ? this.#chooseMoment() : { afterQuiet: true }) });
			for (const site of manual)
				if (site !== job.site && this.#chance(0.9))
					steps.push({ kind: this.#pick(decisions), site, label, afterMs: this.#pick([0, 0, 500, 20_000]) });
			const single = kinds.map(
				(kind): Step => ({
					...this.#createStep(kind, label),
					...(this.#aimAtWrite(kind, job) ?? this.#chooseMoment()),
				}),
			);
			steps.push(
				...single.toSpliced(this.#random.below(single.length + 1), 0, ...this.#createBurst(kinds, label)),
			);
		}

		// With the default charter, a sum among four needs all of them, as it does among three.
		// A slow site can be left out only if a sum does not need it.
		const smallSumsChance = members === 4 || this.#kinds.includes("slowSite") ? 0.6 : 0.2;
		const charter =
			members === 2 || (members <= 4 && this.#chance(smallSumsChance)) ? "sumsOfTwo" : "default";
		// Each distinct charter has to be founded, so the rare ones have no variant that refuses exact jobs.
		const allowsExact = members > 4 || charter !== "default" || (hasExact && this.#chance(0.95));
		const isFresh = members <= 3 && this.#chance(0.015);
		return { seed: this.#seed, members, charter, allowsExact, ...(isFresh && { isFresh }), manual, steps };
	}

	#chooseKinds({ with: required = [], without = [] }: Restrictions): StepKind[] {
		const members = this.#members;
		const allowed = STEP_KINDS.filter((kind) => !without.includes(kind));
		const jobKinds = allowed.filter((kind) => kind in JOB_CHANCES);
		if (jobKinds.length === 0) throw new Error("A scenario needs at least one kind of job.");
		const theme = this.#chance(THEME_CHANCE) ? this.#pick(THEMES) : undefined;
		function findChance(kind: StepKind): number {
			if (kind === "trainFile" && members > 3) return 0;
			const isHalved = theme !== undefined && !(kind in JOB_CHANCES);
			return theme?.[kind] ?? CHANCES[kind] * (isHalved ? 0.5 : 1);
		}
		const kinds = allowed.filter((kind) => this.#chance(findChance(kind)) || required.includes(kind));
		if (!kinds.some((kind) => kind in JOB_CHANCES)) kinds.push(this.#pick(jobKinds.slice(0, 2)));
		// A person who trains on a file tends to do so again.
		return kinds.filter(
			(kind) => !kinds.includes("trainFile") || kind === "trainFile" || !(kind in JOB_CHANCES),
		);
	}

	/** Returns the kinds for each slot. Even slots are before or after the jobs, and odd ones are during a job. */
	#placeKinds(jobs: number): StepKind[][] {
		const slots = Array.from({ length: 2 * jobs + 1 }, (): StepKind[] => []);
		const others = this.#kinds.filter(
			(kind) => !(kind in JOB_CHANCES) && kind !== "approve" && kind !== "reject",
		);
		const shuffled = others.map((kind) => ({ kind, rank: this.#random.uniform() }));
		for (const { kind } of shuffled.sort((a, b) => a.rank - b.rank)) {
			const job = this.#random.below(jobs);
			let slot = 2 * job + (this.#chance(kind in FAULT_CHANCES || kind === "abort" ? 0.8 : 0.3) ? 1 : 0);
			if (EARLY.includes(kind) && this.#chance(0.65)) slot = 0;
			else if (kind === "register") slot = 2 * job;
			else if (kind === "restore") slot = 2 + this.#random.below(2 * jobs - 2);
			else if (this.#chance(0.05)) slot = 2 * jobs;
			slots[slot]?.push(kind);
			if (kind === "restore") slots[this.#random.below(slot)]?.push("backUp");
		}
		return slots;
	}

	/** Repeats a job's passing faults in quick succession, so that one strikes while the nodes recover from another. */
	#createBurst(kinds: readonly StepKind[], label: number): Step[] {
		const passing = kinds.filter((kind) => PASSING.includes(kind));
		if (passing.length === 0) return [];
		return Array.from({ length: this.#random.below(MAXIMUM_BURST + 1) }, () => {
			const kind = this.#pick(passing);
			const moment = CRASHES.includes(kind)
				? aimCrash(this.#random)
				: { afterPackets: 1 + this.#random.below(12) };
			return { ...this.#createStep(kind, label), forMs: this.#pick(BURST_DURATIONS_MS), ...moment };
		});
	}

	/** A round has about ten packets for each pair of members. Small counts reach into the job's agreement. */
	#chooseMoment(): Wait {
		if (this.#chance(0.15)) return { afterMs: this.#pick([0, 20, 200, 2000, 20_000]) };
		const pairs = (this.#members * (this.#members - 1)) / 2;
		return { afterPackets: 1 + this.#random.below(pairs * this.#pick([5, 15, 30, 45])) };
	}

	/** No packet leaves between most pairs of writes, so half of the crashes count writes instead. */
	#aimAtWrite(kind: StepKind, job: JobRecord["step"]): Wait | undefined {
		if (!CRASHES.includes(kind) || this.#chance(0.5)) return undefined;
		const rounds = { train: "rounds" in job ? job.rounds + 1 : 1, query: 1, study: 2, trainFile: 5 }[
			job.kind
		];
		return { afterWrites: 1 + this.#random.below(WRITES_PER_JOB + WRITES_PER_ROUND * rounds) };
	}

	#createJob(kind: StepKind, label: number, isExact: boolean): JobRecord["step"] {
		const site = this.#random.below(this.#members);
		const epsilon = this.#epsilon;
		if (kind === "trainFile")
			return { kind, site, label, epsilon: 2, ignore: this.#pick([undefined, "weight", "score", "age"]) };
		const job = {
			site,
			label,
			dataset: this.#pick(this.#datasets),
			...((!isExact || kind === "query") && { epsilon }),
			...(this.#chance(0.25) && { waitsForAll: true }),
		};
		if (kind === "train") return { kind, ...job, rounds: this.#pick([1, 2, 2, 3, 3, 5]) };
		return { kind: kind === "study" ? kind : "query", ...job };
	}

	#createStep(kind: StepKind, label: number): Action | Fault {
		if (kind in FAULT_CHANCES) return this.#createFault(kind as Fault["kind"]);
		const site = this.#pickSite();
		switch (kind) {
			case "abort":
				return { kind, site, label: Math.max(1, label) };
			case "register": {
				const dataset = `set-${this.#datasets.length}`;
				this.#datasets.push(dataset, dataset);
				return { kind, dataset, file: this.#pick(["patients.csv", "patients.csv", "others.csv"]) };
			}
			case "limit": {
				const jobEpsilon = this.#kinds.includes("trainFile") ? 2 : this.#epsilon;
				return { kind, site, epsilon: jobEpsilon * this.#pick([0.75, 1.25, 1.25, 1.5, 1.5, 2]) };
			}
			case "backUp":
			case "restore":
				return { kind, site: this.#focus };
			case "remove":
				return { kind, site: this.#pickOther(site), other: site };
			case "freeDisk":
			case "leave":
			case "join":
				return { kind, site };
			default:
				throw new Error(`A step of the kind ${kind} belongs to a job.`);
		}
	}

	#createFault(kind: Fault["kind"]): Fault {
		const site = this.#pickSite();
		const other = this.#pickOther(site);
		const isPermanent = this.#chance(EARLY.includes(kind) ? 0.7 : PERMANENT_CHANCE);
		const span = isPermanent ? { site } : { site, forMs: this.#pick(DURATIONS_MS) };
		const how = this.#pick(["drop", "refuse"] as const);
		switch (kind) {
			case "loseDisk":
				return { kind, site };
			case "flipBit":
				return { kind, site, position: this.#random.below(1000) / 1000 };
			case "powerCut":
				return { kind, ...span, unsynced: this.#pick(["lost", "torn", "random"] as const) };
			case "cut":
				return { kind, ...span, other, how, isOneWay: this.#chance(0.3) };
			case "partition":
				return { kind, ...span, how, others: this.#members > 3 && this.#chance(0.5) ? [other] : [] };
			case "flap":
				return {
					kind,
					...span,
					other,
					downMs: this.#pick([500, 5000, 40_000]),
					upMs: this.#pick([2000, 10_000, 60_000]),
				};
			case "slowLink":
				return { kind, ...span, other, latencyMs: this.#pick([150, 600, 2500]) };
			case "slowSite":
				return {
					kind,
					...span,
					contributionMs: Math.min(
						this.#slowestMs,
						this.#pick([3000, 20_000, 20_000, 100_000, 400_000, 400_000]),
					),
				};
			case "clock":
				return {
					kind,
					...span,
					offsetMs: this.#pick([-1, 1]) * this.#pick([5000, 90_000, 600_000, 7_200_000]),
				};
			case "fullDisk":
				return {
					kind,
					...span,
					freeBytes: this.#pick([0, 0, 8192, 65_536, 2 ** 20]),
					keepsFilling: this.#chance(0.5),
					isLarge: this.#seed % 3 !== 2,
				};
			default:
				return { kind, ...span };
		}
	}

	#pickSite(): number {
		return this.#chance(FOCUS_CHANCE) ? this.#focus : this.#random.below(this.#members);
	}

	#pickOther(site: number): number {
		return (site + 1 + this.#random.below(this.#members - 1)) % this.#members;
	}

	#pick<Item>(items: readonly Item[]): Item {
		return items[this.#random.below(items.length)] as Item;
	}

	#chance(probability: number): boolean {
		return this.#random.uniform() < probability;
	}
}
