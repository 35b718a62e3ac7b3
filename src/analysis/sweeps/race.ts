/**
 * Successive halving (Karnin, Koren, Somekh 2013). Every setting runs on one seed, the best third on three
 * seeds, and the best third of those on nine.
 */
import { PARAMETERS, type Setting } from "./setting.ts";
import { FIRST_SEED, meanOf, onSeeds, refusedSetting, type Sweep, scoreOf } from "./sweep.ts";

const REDUCTION = 3;
const MAX_SEEDS = 9;

interface Tried {
	readonly setting: Setting;
	readonly epsilon: number | undefined;
	readonly seeds: number;
	/** Their mean. A winner's is too good: it won by luck as well. */
	readonly score: number;
}

export interface Race {
	/** Of each field that has a setting which nodes would run. */
	readonly winners: readonly Tried[];
	readonly tried: readonly Tried[];
	readonly refused: readonly { readonly setting: Setting; readonly refusal: string }[];
}

/**
 * @param fields each has a winner of its own; they run side by side, which keeps all cores busy. A tie goes to the first.
 * @throws AlthingError `analysis.bad_sweep` where nodes would refuse every setting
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
