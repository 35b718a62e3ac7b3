/** The search space of a sweep, and the candidate settings drawn from it. */
import { AlthingError } from "#crypto/error.ts";
import { type SimulatedJob, trainsTrees } from "../simulation/simulatedJob.ts";
import { haltonPoints } from "./halton.ts";
import {
	HYPERPARAMETERS,
	jobAt,
	PARAMETERS,
	type Parameter,
	type Setting,
	writtenSetting,
} from "./setting.ts";

/**
 * A list of ascending values, or a range sampled uniformly on a logarithmic scale. All values are positive.
 */
export type Domain = readonly number[] | { readonly from: number; readonly to: number };
export type Space = { readonly [P in Parameter]?: Domain };

/** The maximum size of a grid at one privacy level. */
const MAX_CANDIDATES = 1000;
/** The number of privacy levels sampled from a range. */
const LEVELS_OF_RANGE = 6;

/**
 * Completes a search space. If no hyperparameter is given, all vary around the job's values. Otherwise the
 * others stay fixed.
 * @throws AlthingError `job.invalid` for a value that job files do not allow, `analysis.unsupported`
 */
export function spaceOf(job: SimulatedJob, given: Space): Space {
	for (const parameter of parametersOf(given).filter((one) => one !== "noiseMultiplier"))
		for (const value of namedValues(given[parameter]!)) jobAt(job, { epsilon: 1, [parameter]: value });
	const written = writtenSetting(job);
	const isChosen = HYPERPARAMETERS.some((parameter) => parameter in given);
	const reaches = trainsTrees(job) ? TREE_REACH : NETWORK_REACH;
	const domains = parametersOf(written).map((parameter) => {
		const value = written[parameter]!;
		const [factor, least, most] = reaches[parameter]!;
		const around = { from: Math.max(least, value / factor), to: Math.min(most, value * factor) };
		return [parameter, isChosen ? [value] : around];
	});
	return { ...Object.fromEntries(domains), ...given };
}

/** The default search range around the job's value, and the limits that job files allow. */
type Reach = { readonly [P in Parameter]?: readonly [factor: number, least: number, most: number] };
const NETWORK_REACH: Reach = {
	clippingNorm: [4, 0, 1e6],
	samplingRate: [2, 0, 1],
	rounds: [2, 1, 100_000],
	learningRate: [8, 0, 1000],
};
const TREE_REACH: Reach = {
	clippingNorm: [2, 0.05, 10],
	samplingRate: [2, 1e-6, 1],
	rounds: [2, 2, 2000],
	learningRate: [3, 0, 10],
};

export function parametersOf(of: Space | Setting): Parameter[] {
	return PARAMETERS.filter((parameter) => of[parameter] !== undefined);
}

/** Returns the parameters that have more than one value. */
export function variedParameters(space: Space): Parameter[] {
	return parametersOf(space).filter((parameter) => new Set(namedValues(space[parameter]!)).size > 1);
}

function namedValues(domain: Domain): readonly number[] {
	return "from" in domain ? [domain.from, domain.to] : domain;
}

/** @param place from 0 to 1 */
export function valueAt(parameter: Parameter, domain: Domain, place: number): number {
	if (!("from" in domain)) return domain[Math.min(domain.length - 1, Math.floor(place * domain.length))]!;
	const { from, to } = domain;
	const value = from * (to / from) ** place;
	// Trials cannot resolve more than three digits, and three read well in a job file.
	return parameter === "rounds"
		? Math.round(value)
		: Math.min(to, Math.max(from, Number(value.toPrecision(3))));
}

/** @param point a coordinate from 0 to 1 for each of the {@link variedParameters} */
export function settingAt(space: Space, point: readonly number[]): Setting {
	const varied = variedParameters(space);
	return Object.fromEntries(
		parametersOf(space).map((one) => [one, valueAt(one, space[one]!, point[varied.indexOf(one)] ?? 0)]),
	);
}

/** The levels of privacy that a space names, by noise or by epsilon. */
export function levelsOf(space: Space): Setting[] {
	const parameter = space.noiseMultiplier === undefined ? "epsilon" : "noiseMultiplier";
	const domain = space[parameter] ?? [];
	const spread = (_: unknown, i: number) => valueAt(parameter, domain, i / (LEVELS_OF_RANGE - 1));
	const values = "from" in domain ? Array.from({ length: LEVELS_OF_RANGE }, spread) : domain;
	return values.map((value) => ({ [parameter]: value }));
}

/**
 * Returns candidate hyperparameter settings: the full grid if every domain is a list, otherwise `count`
 * evenly spread settings.
 * @param favourite included if it is in the space
 * @throws AlthingError `analysis.bad_sweep` for a grid that is too large
 */
export function candidatesOf(space: Space, count: number, favourite: Setting, seed = 0): Setting[] {
	const { epsilon: _, noiseMultiplier: __, ...free } = space;
	const domains = parametersOf(free).map((parameter) => [parameter, space[parameter]!] as const);
	if (domains.every(([, domain]) => !("from" in domain))) return gridOf(free);
	const hasFavourite = domains.every(([parameter, domain]) => {
		const value = favourite[parameter]!;
		return "from" in domain ? domain.from <= value && value <= domain.to : domain.includes(value);
	});
	const drawn = haltonPoints(count, variedParameters(free).length, seed).map((point) =>
		settingAt(free, point),
	);
	return [...(hasFavourite ? [favourite] : []), ...drawn].slice(0, count);
}

function gridOf(space: Space): Setting[] {
	let grid: Setting[] = [{}];
	for (const parameter of parametersOf(space)) {
		const values = namedValues(space[parameter]!);
		if (grid.length * values.length > MAX_CANDIDATES)
			throw new AlthingError(
				"analysis.bad_sweep",
				`The lists make a grid of more than ${MAX_CANDIDATES} settings. Shorten them, or give ranges such as 0.1..10.`,
			);
		grid = grid.flatMap((setting) => values.map((value) => ({ ...setting, [parameter]: value })));
	}
	return grid;
}

/** Narrows a space around a setting. Each range becomes at most half as long on a logarithmic scale. */
export function neighbourhood(space: Space, centre: Setting): Space {
	const narrowed = parametersOf(space).map((parameter) => {
		const [domain, value] = [space[parameter]!, centre[parameter]];
		if (!("from" in domain) || value === undefined) return [parameter, domain];
		const factor = (domain.to / domain.from) ** (1 / 4);
		return [
			parameter,
			{ from: Math.max(domain.from, value / factor), to: Math.min(domain.to, value * factor) },
		];
	});
	return Object.fromEntries(narrowed);
}
