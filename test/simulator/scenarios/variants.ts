/** Turns a generated scenario into one that random steps would almost never form. */
import { RandomStream } from "../runtime/system/randomness.ts";
import { JOB_CHANCES } from "./kinds.ts";
import type { Scenario, Step, Wait } from "./scenario.ts";

/** A decided sum is given up after ten minutes (RND-6). */
const LONG_OUTAGE_MS = 700_000;
const CRASHES_IN_A_ROW = 4;
const PAUSE_MS = 90_000;

export const VARIANTS = {
	crowded: { chance: 0.1, apply: crowdJobs },
	crashes: { chance: 0.2, apply: crashOften },
	lostSum: { chance: 0.02, apply: loseSum },
};

export type Variant = keyof typeof VARIANTS;

/** Draws from a stream of its own, so that a new variant leaves most seeds as they are. */
export function varyScenario(scenario: Scenario, required?: Variant): Scenario {
	const random = new RandomStream(`${scenario.seed}/slots`);
	const variant = required
		? VARIANTS[required]
		: Object.values(VARIANTS).find(({ chance }) => random.uniform() < chance);
	return variant?.apply(scenario, random) ?? scenario;
}

/** Makes the jobs compete for one slot, unless a step between them needs the earlier ones to have ended. */
function crowdJobs(scenario: Scenario): Scenario {
	const jobs = scenario.steps.filter(({ kind }) => kind in JOB_CHANCES);
	const needsOrder = scenario.steps.some(({ kind }) => ["register", "restore", "trainFile"].includes(kind));
	if (jobs.length < 2 || needsOrder) return scenario;
	const first = scenario.steps.indexOf(jobs[0]!);
	const steps = scenario.steps.map((step, index) => (index > first ? { ...step, afterQuiet: false } : step));
	return { ...scenario, slots: 1, steps };
}

/** Has a training's members crash again and again, and return at once, while the others still wait for them. */
function crashOften(scenario: Scenario, random: RandomStream): Scenario {
	const { members } = scenario;
	function chooseCrash(site: number): Step {
		if (random.below(2) === 0) return { kind: "kill", site, forMs: 100 };
		return { kind: "powerCut", site, unsynced: "random", forMs: 100 };
	}
	const steps: Step[] = [
		{ kind: "train", site: random.below(members), label: 1, dataset: "patients", epsilon: 1, rounds: 5 },
	];
	for (let count = 0; count < CRASHES_IN_A_ROW; count++) {
		const site = random.below(members);
		if (random.below(2) === 0) {
			steps.push({ ...chooseCrash(site), ...aimCrash(random) });
			continue;
		}
		// A sum needs the paused member, so the others skip its iteration. They must remember that when it returns with
		// a certificate. They restart only shortly before, or they would have time to skip again.
		steps.push({ kind: "pause", site, afterSumVote: true, forMs: PAUSE_MS });
		steps.push({ ...chooseCrash((site + 1) % members), afterMs: PAUSE_MS - 10_000 });
		steps.push(chooseCrash((site + 2) % members));
	}
	return { ...scenario, manual: [], steps };
}

/** A node must not forget what it has just promised, paid for or told. */
export function aimCrash(random: RandomStream): Wait {
	const aim = random.below(4);
	if (aim === 0) return { afterCharges: 1 };
	if (aim === 1) return { afterSends: 1 + random.below(12) };
	return { afterVotes: 1 + random.below(3) };
}

/** Keeps only the first job, and takes one or two members away between the decision on a sum and its unmasking. */
function loseSum(scenario: Scenario, random: RandomStream): Scenario {
	const { members } = scenario;
	const job = scenario.steps.find(({ kind }) => kind in JOB_CHANCES);
	if (job?.kind !== "train" && job?.kind !== "query" && job?.kind !== "study") return scenario;

	const isExact = job.kind !== "query" && random.below(2) === 0;
	const { epsilon: _, ...exactJob } = { ...job, dataset: "patients" };
	const steps: Step[] = [isExact ? exactJob : { ...exactJob, epsilon: 1 }];
	if (isExact)
		for (let site = 0; site < members; site++) steps.push({ kind: "approve", site, label: job.label });

	const first = random.below(members);
	const span = { site: first, atUnmasking: true, ...(random.below(3) > 0 && { forMs: LONG_OUTAGE_MS }) };
	const outages: Step[] = [
		{ kind: "kill", ...span },
		{ kind: "pause", ...span },
		{ kind: "powerCut", unsynced: "random", ...span },
		{ kind: "partition", others: [], how: "drop", ...span },
	];
	steps.push(outages[random.below(outages.length)]!);
	if (members > 2 && random.below(3) > 0) {
		const forMs = [undefined, 3000, LONG_OUTAGE_MS][random.below(3)];
		steps.push({ kind: "kill", site: (first + 1) % members, ...(forMs && { forMs }) });
	}
	return { ...scenario, allowsExact: true, manual: [], steps };
}
