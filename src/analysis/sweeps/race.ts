/**
 * Successive halving (Karnin, Koren, Somekh 2013). Every setting runs on one seed, the best third on three
 * seeds, and the best third of those on nine.
 */

import { meanOf } from "../../statistics/sumOf.ts";
import { PARAMETERS, type Setting } from "./setting.ts";
import { FIRST_SEED, onSeeds, refusedSetting, type Sweep, scoreOf } from "./sweep.ts";

const REDUCTION = 3;
const MAX_SEEDS = 9;

interface Tried {
	readonly setting: Setting;
	readonly epsilon: number | undefined;
	readonly seeds: number;
	/** The mean over the seeds. A winner's score is biased upward. */
	readonly score: number;
}

export interface Race {
	/** The winner of each field that has a valid setting. */
	readonly winners: readonly Tried[];
	readonly tried: readonly Tried[];
	readonly refused: readonly { readonly setting: Setting; readonly refusal: string }[];
}

/**
 * Runs successive halving.
 * @param fields groups of settings, each with its own winner; they run concurrently, and the first setting
 *   wins a tie
 * @throws AlthingError `analysis.bad_sweep` if nodes would refuse every setting
 */
export async function race(
	sweep: Sweep,
	stage: string,
	fields: readonly (readonly Setting[])[],
): Promise<Race> {
	const tried = new Map<Setting, Tried>();
	const refused: Race["refused"][number][] = [];
	let running = fields.map(distinct);
	for (let seeds = 1; seeds <= MAX_SEEDS; seeds *= REDUCTION) {
		const settings = running.filter(({ length }) => seeds === 1 || length > 1).flat();
		const heat = `${stage}, ${seeds === 1 ? "1 seed" : `${seeds} seeds`}`;
		const results = await onSeeds(sweep, heat, settings, { first: FIRST_SEED.search, count: seeds });
		for (const [i, setting] of settings.entries()) {
			const first = results[i]![0]!;
			if ("refusal" in first) refused.push({ setting, ...first });
			else {
				const score = meanOf(results[i]!.map((result) => scoreOf(result, sweep.score)));
				tried.set(setting, { setting, epsilon: first.epsilon, seeds, score });
			}
		}
		running = running.map((field) =>
			field
				.filter((setting) => tried.has(setting))
				.sort((a, b) => tried.get(b)!.score - tried.get(a)!.score)
				.slice(0, Math.ceil(field.length / REDUCTION)),
		);
	}
	if (tried.size === 0) throw refusedSetting(refused[0]!.refusal);
	const winners = running.flatMap(([best]) => (best === undefined ? [] : [tried.get(best)!]));
	return { winners, tried: [...tried.values()], refused };
}

function distinct(settings: readonly Setting[]): Setting[] {
	return [...new Map(settings.map((one) => [PARAMETERS.map((name) => one[name]).join(), one])).values()];
}
