/** Finds a job's best score at each privacy level and without privacy. */
import { type Race, race } from "./race.ts";
import { epsilonOf, type Setting, writtenSetting } from "./setting.ts";
import { candidatesOf, levelsOf } from "./space.ts";
import { type Effort, type Estimate, freshEstimates, type Sweep } from "./sweep.ts";

export interface Curve extends Pick<Race, "tried" | "refused"> {
	/**
	 * The winners by ascending epsilon. `searchScore` comes from the search, and everything else from fresh
	 * seeds.
	 */
	readonly best: readonly (Estimate & { readonly searchScore: number })[];
	/** The baseline, tuned with the same effort, because unclipped gradients need a different learning rate. */
	readonly withoutPrivacy: Estimate;
}

/** @throws AlthingError `analysis.bad_sweep`, `analysis.unsupported`, and any error from a trial */
export async function curveOf(sweep: Sweep, effort: Effort): Promise<Curve> {
	const candidates = candidatesOf(sweep.space, effort.candidates, writtenSetting(sweep.job));
	const { winners, tried, refused } = await race(sweep, "search", fieldsOf(sweep, candidates));
	const plain = candidates.map(({ rounds, learningRate }) => ({ rounds, learningRate }));
	const reference = (await race(sweep, "search without privacy", [plain])).winners[0]!.setting;
	const settings = [reference, ...winners.map(({ setting }) => setting)];
	const [withoutPrivacy, ...best] = await freshEstimates(
		sweep,
		"fresh seeds",
		settings,
		effort.seeds,
		reference,
	);
	return {
		best: best.map((estimate, i) => ({ ...estimate, searchScore: winners[i]!.score })),
		withoutPrivacy: withoutPrivacy!,
		tried,
		refused,
	};
}

/**
 * Groups the settings that compete with each other: by epsilon, or by octave of epsilon if it is derived from
 * the noise.
 */
function fieldsOf({ job, space }: Sweep, candidates: readonly Setting[]): Setting[][] {
	const settings = levelsOf(space).flatMap((level) => candidates.map((one) => ({ ...one, ...level })));
	const fields = Map.groupBy(
		settings,
		(one) => one.epsilon ?? 2 ** Math.ceil(Math.log2(epsilonOf(job, one)!)),
	);
	return [...fields].sort(([a], [b]) => a - b).map(([, field]) => field);
}
