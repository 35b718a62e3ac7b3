/** Sustained training among five organizations at default settings, behind emulated links and on loopback. */
import type { JsonObject } from "#node/api/common.ts";
import { type FederatedJob, FLARE_POLL_SECONDS, readJobFile, shareJob } from "../federatedJobs.ts";
import { roundLimit, SITES } from "../limits.ts";
import type { Links } from "../links.ts";
import type { TrainingSetting } from "../node/training.ts";
import { ALTHING, type Outcome, type Runner } from "../runner.ts";
import type { Program } from "../sandbox.ts";
import type { Row } from "../table.ts";
import type { Comparison, Conditions } from "./comparison.ts";
import { roundsOf, type Schedule, watchSteadyRounds } from "./steadyRounds.ts";

export const LINKS: Links = { sites: SITES, roundTripMs: 80, megabitsPerSecond: 100 };

const DATA = "digits-8x8";
/** The round trips of a secure round in which all members are present. */
const ROUND_TRIPS = { plain: 2, validated: 3 };
export const TIMEOUT_MS = 900_000;

export const distant: Comparison = {
	needs: ["flare"],
	links: LINKS,
	async measure(conditions) {
		const { runner } = conditions;
		const schedule = scheduleOf(conditions, LINKS);
		const setting = { ...(await smallJob(schedule)), countsMessages: true };
		const ours = await measureOurs(runner, "distant", setting, schedule, LINKS);
		const flare = await measureFlare(runner, "distant", await sharedJob(runner, schedule), schedule, LINKS);
		const [seconds, roundTrips] = delayRows("Round at 80 ms", ours, ROUND_TRIPS.plain);
		return [
			{ ...seconds, peers: [flare] },
			{ ...roundTrips, peers: [flare] },
			// Every participant but the coordinator must send one message and receive one.
			{ work: "Messages per round", unit: "", figure: "messages", ours, peers: [], limit: 2 * (SITES - 1) },
		];
	},
};

export const validated: Comparison = {
	needs: [],
	links: LINKS,
	async measure(conditions) {
		const schedule = scheduleOf(conditions, LINKS);
		const setting = await smallJob(schedule, { robustness: { mode: "norm_bound", clientMomentum: 0 } });
		const ours = await measureOurs(conditions.runner, "validated", setting, schedule, LINKS);
		return delayRows("Round at 80 ms with input validation", ours, ROUND_TRIPS.validated);
	},
};

export const loopback: Comparison = {
	needs: ["flare"],
	async measure(conditions) {
		const { runner, machine } = conditions;
		const schedule = scheduleOf(conditions);
		const ours = await measureOurs(runner, "loopback", await smallJob(schedule), schedule);
		const job = await sharedJob(runner, schedule);
		const peers = [await measureFlare(runner, "loopback", job, schedule)];
		const limit = roundLimit(machine, SITES, job).seconds;
		return [{ work: "Round on loopback", unit: "s", figure: "seconds", ours, peers, limit }];
	},
};

function scheduleOf({ isShort, rounds }: Conditions, links?: Links): Schedule {
	const schedule = isShort
		? { warmUp: 3, timed: 10, stretched: 5 }
		: { warmUp: 20, timed: rounds, stretched: 15 };
	return links === undefined ? { ...schedule, stretched: 0 } : schedule;
}

function delayRows(work: string, ours: Outcome, roundTrips: number): [Row, Row] {
	const limit = (roundTrips * LINKS.roundTripMs) / 1000;
	return [
		{ work, unit: "s", figure: "seconds", ours, peers: [], limit },
		{ work: `${work}, round trips`, unit: "", figure: "roundTrips", ours, peers: [], limit: roundTrips },
	];
}

async function smallJob(schedule: Schedule, keys: JsonObject = {}) {
	const file = await readJobFile(DATA);
	return {
		data: DATA,
		spec: { ...file, training: { ...file.training, rounds: roundsOf(schedule) }, ...keys },
	};
}

async function sharedJob(runner: Runner, schedule: Schedule): Promise<FederatedJob> {
	return (await shareJob(DATA, roundsOf(schedule), runner.folder)).job;
}

export function measureOurs(
	runner: Runner,
	work: string,
	job: Omit<TrainingSetting, "rounds" | "sites" | "isDistant">,
	schedule: Schedule,
	links?: Links,
	timeoutMs = TIMEOUT_MS,
): Promise<Outcome> {
	const sites = links?.sites ?? SITES;
	const setting: TrainingSetting = {
		...job,
		rounds: roundsOf(schedule),
		sites,
		isDistant: links !== undefined,
	};
	return follow(runner, work, ALTHING, { ...runner.node("training", setting), links, timeoutMs }, schedule);
}

export function measureFlare(
	runner: Runner,
	work: string,
	job: FederatedJob,
	schedule: Schedule,
	links?: Links,
	timeoutMs = TIMEOUT_MS,
): Promise<Outcome> {
	const setting = { sites: links?.sites ?? SITES, jobs: [job], pollSeconds: FLARE_POLL_SECONDS.deployed };
	const program = {
		...runner.python(job.isQuantized ? "quantizing" : "flare", "flare_deployment", setting),
		links,
		timeoutMs,
	};
	return follow(runner, work, "FLARE", program, schedule);
}

export function follow(runner: Runner, work: string, system: string, program: Program, schedule: Schedule) {
	return runner.measure(work, system, program, (running) =>
		watchSteadyRounds(running, schedule, program.links),
	);
}
