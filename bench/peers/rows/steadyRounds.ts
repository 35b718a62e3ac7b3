/** Times a job's rounds from outside its sandbox, in the same way for every system. */
import { AlthingError } from "#crypto/error.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { median } from "../../bench.ts";
import { SITES } from "../limits.ts";
import { askLinks, type LinkCounters, type Links } from "../links.ts";
import type { Figures } from "../runner.ts";
import type { Running } from "../sandbox.ts";

/** The added round-trip time. More would trigger TCP's retransmission timer. */
const STRETCH_MS = 160;
/** Rounds that may have begun before the delay changed. */
const SETTLING_ROUNDS = 2;

/** The numbers of rounds in each part of a job. */
export interface Schedule {
	readonly warmUp: number;
	readonly timed: number;
	/** Rounds with a longer delay, whose extra time gives the number of round trips. */
	readonly stretched: number;
	/** Rounds at the end that are not timed. */
	readonly coolDown?: number;
}

export function roundsOf({ warmUp, timed, stretched, coolDown = 0 }: Schedule): number {
	return warmUp + timed + (stretched && SETTLING_ROUNDS + stretched) + coolDown;
}

/**
 * Follows a job to its result.
 * @throws AlthingError `bench.wrong_result` if a participant misses a round, or the links carry nothing
 */
export async function watchSteadyRounds(
	{ home, next }: Running,
	{ warmUp, timed, stretched }: Schedule,
	links?: Links,
): Promise<Figures> {
	// Without a warm-up, timing starts with the job, which Flower reports as round 0.
	if (warmUp === 0) await next("round");
	const sites = links?.sites ?? SITES;
	let round = 0;
	let endedMs = performance.now();
	const secondsOfNext = async (count: number): Promise<number[]> => {
		const seconds: number[] = [];
		while (seconds.length < count) {
			const { round: reported, survivors = sites } = await next("round");
			if (reported !== ++round || survivors !== sites)
				throw new AlthingError("bench.wrong_result", `a participant missed round ${round}`);
			const nowMs = performance.now();
			seconds.push((nowMs - endedMs) / 1000);
			endedMs = nowMs;
		}
		return seconds;
	};

	await secondsOfNext(warmUp);
	const before = links && (await askLinks(home));
	const seconds = await secondsOfNext(timed);
	const figures: Record<string, number> = { seconds: sumOf(seconds) / timed, median: median(seconds) };
	if (links !== undefined && before !== undefined) {
		const after = await askLinks(home, stretched ? { roundTripMs: links.roundTripMs + STRETCH_MS } : {});
		Object.assign(figures, trafficOf(links, before, after, timed));
	}
	if (stretched) {
		await secondsOfNext(SETTLING_ROUNDS);
		figures.roundTrips = (median(await secondsOfNext(stretched)) - median(seconds)) / (STRETCH_MS / 1000);
	}
	const { event: _, ...reported } = await next("result");
	return { ...figures, ...(reported as Figures) };
}

/** Returns the links' figures per round, and the emulator's mean lateness. */
function trafficOf(links: Links, before: LinkCounters, after: LinkCounters, rounds: number): Figures {
	const added = (name: Exclude<keyof LinkCounters, "linkBytes">) => after[name] - before[name];
	const bytes = after.linkBytes.map((count, link) => (count - before.linkBytes[link]!) / rounds);
	if (bytes.filter((count) => count > 0).length < 2 * links.sites)
		throw new AlthingError("bench.wrong_result", "a site did not use its link");
	const { sites, megabitsPerSecond, serverMegabitsPerSecond = megabitsPerSecond } = links;
	const rateOf = (link: number) =>
		link % (sites + 1) === sites ? serverMegabitsPerSecond : megabitsPerSecond;
	return {
		transferSeconds: added("transferSeconds") / rounds,
		busiestLinkSeconds: Math.max(...bytes.map((count, link) => (8 * count) / (rateOf(link) * 1e6))),
		lateMs: (1000 * added("lateSeconds")) / added("delivered"),
		dropped: added("dropped") / rounds,
		emulatorCpuSeconds: added("cpuSeconds") / rounds,
	};
}
