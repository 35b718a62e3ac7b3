/** The rounds of a large model behind emulated links. */
import type { JsonObject } from "#node/api/common.ts";
import { hiddenLayers, largeJobFile, parametersOf } from "../../daemons/large.ts";
import { shareRecords } from "../federatedJobs.ts";
import type { Links } from "../links.ts";
import { ALTHING, type Outcome } from "../runner.ts";
import type { Row } from "../table.ts";
import type { Comparison, Conditions } from "./comparison.ts";
import { follow, LINKS, measureFlare, measureOurs, TIMEOUT_MS } from "./distant.ts";
import { roundsOf, type Schedule } from "./steadyRounds.ts";

interface Workload {
	readonly parameters: number;
	readonly links: Links;
	readonly timed: number;
}

const STANDARD: Workload = { parameters: 11_000_000, links: LINKS, timed: 3 };
const SLOW: Workload = { ...STANDARD, links: { ...LINKS, megabitsPerSecond: 20 } };
const LARGEST: Workload = { parameters: 100_000_000, links: { ...LINKS, sites: 3 }, timed: 1 };

const SERVER_MEGABITS = 1000;
const EPSILON = 8;
/** Without noise, the narrow ring of up to five sites has 16 bits. With noise it may have fewer. */
const VALUE_BYTES = 2;
/** FLARE sends float32 values, which are twice as long. */
const TIMEOUT_FACTOR = 2;
/** The default of `policy.maximumParameters`. An operator who wants a larger model raises it, and the memory. */
const DEFAULT_PARAMETERS = 30_000_000;
/** FLARE's plain SGD on all records. */
const FLARE_STEP = {
	samplingRate: 1,
	expectedBatch: 400,
	clippingNorm: 1,
	noiseMultiplier: 0,
	momentum: 0,
	serverLearningRate: 0.01,
};

export const transfer = comparison(STANDARD, ["flare"], async (runs) => {
	const ours = await runs.althing();
	const round = runs.round("", ours, [await runs.flare()]);
	const figure = (what: string, name: string, unit: string, limit = Number.NaN): Row => ({
		...runs.round(`, ${what}`, ours, []),
		figure: name,
		unit,
		limit,
	});
	return [
		round,
		{ ...figure("transfer", "transferSeconds", "s", round.limit), peers: [await runs.plainTcp()] },
		figure("bytes on the busiest link at its full rate", "busiestLinkSeconds", "s", round.limit),
		figure("a node's CPU", "cpuSeconds", "s"),
		figure("the busiest node's CPU", "mostCpuSeconds", "s"),
		figure("disk that the job keeps", "diskMB", "MB"),
		figure("growth of that disk", "diskMBPerRound", "MB", 0),
		runs.memory(ours),
	];
});

export const server = comparison(STANDARD, ["flare"], async (runs) => [
	runs.round(", FLARE's server at 1 Gbit/s", await runs.althing(), [
		await runs.flare({ megabits: SERVER_MEGABITS }),
	]),
]);

export const quantized = comparison(STANDARD, ["quantizing"], async (runs) => [
	runs.round(", FLARE with its own 16-bit quantization", await runs.althing(), [
		await runs.flare({ isQuantized: true }),
	]),
]);

export const noise = comparison(STANDARD, [], async (runs) => {
	const plain = { ...(await runs.althing()), system: "Althing without noise" };
	return [runs.round(", with distributed noise", await runs.althing(EPSILON), [plain])];
});

/** FLARE is left out, because its transfers exceed its own default timeouts on these links. */
export const slow = comparison(SLOW, [], async (runs) => [runs.round("", await runs.althing(), [])]);

export const largest = comparison(LARGEST, [], async (runs) => {
	const ours = await runs.althing();
	return [runs.round("", ours, []), runs.memory(ours)];
});

function comparison(
	workload: Workload,
	needs: Comparison["needs"],
	rowsOf: (runs: Runs) => Promise<Row[]>,
): Comparison {
	return {
		needs,
		...(workload.links === LINKS && { links: LINKS }),
		timedRounds: workload.timed,
		measure: (conditions) => rowsOf(new Runs(workload, conditions)),
	};
}

/** Althing's outcomes by the name of their run, so that rows share them. */
const measured = new Map<string, Outcome>();

/** Runs the systems on one workload, as the command line has changed it. */
class Runs {
	readonly #conditions: Conditions;
	readonly #parameters: number;
	readonly #links: Links;
	readonly #schedule: Schedule;
	readonly #name: string;

	constructor({ parameters, links, timed }: Workload, conditions: Conditions) {
		const { isShort, variation } = conditions;
		this.#conditions = conditions;
		this.#parameters = variation.parameters ?? (isShort ? parameters / 10 : parameters);
		this.#links = { ...links, megabitsPerSecond: variation.megabitsPerSecond ?? links.megabitsPerSecond };
		// A job's first round sets up keys, and is not steady.
		this.#schedule = { warmUp: 1, timed: isShort ? 1 : timed, stretched: 0 };
		this.#name = `${this.#parameters / 1e6} million parameters among ${links.sites} at ${this.#links.megabitsPerSecond} Mbit/s`;
	}

	round(detail: string, ours: Outcome, peers: readonly Outcome[]): Row {
		const { sites } = this.#links;
		// In an all-reduce, each site sends and receives 2 (n - 1) / n vectors.
		const limit = ((2 * (sites - 1)) / sites) * this.#vectorSeconds;
		return { work: `Round of ${this.#name}${detail}`, unit: "s", figure: "seconds", ours, peers, limit };
	}

	memory(ours: Outcome): Row {
		const parameters = parametersOf(hiddenLayers(this.#parameters));
		const figures = { bytes: (1e6 * (ours.figures.peakMB ?? Number.NaN)) / parameters };
		const row = this.round(", peak memory per parameter", { ...ours, figures }, []);
		return { ...row, unit: "bytes", figure: "bytes", limit: Number.NaN };
	}

	async althing(epsilon = 0): Promise<Outcome> {
		const { runner, variation } = this.#conditions;
		if (variation.side === "others") return { system: ALTHING, figures: {} };

		// A node reports a round when the next is decided, so the last report follows the one before too soon.
		const schedule = { ...this.#schedule, coolDown: 1 };
		const file = largeJobFile(this.#parameters, roundsOf(schedule), epsilon);
		const spec = { ...file, ...(variation.robustness && { robustness: { mode: variation.robustness } }) };
		const raised = { maximumParameters: this.#parameters, maximumMemoryMiB: 2 ** 16 };
		const setting = {
			data: file.data.set,
			spec: spec as unknown as JsonObject,
			large: { fromRound: schedule.warmUp, toRound: schedule.warmUp + schedule.timed },
			...(this.#parameters > DEFAULT_PARAMETERS && { policy: raised }),
		};

		const name = `${this.#name}${epsilon > 0 ? " with noise" : ""}`;
		const outcome =
			measured.get(name) ??
			(await measureOurs(runner, name, setting, schedule, this.#links, this.#timeoutMs));
		measured.set(name, outcome);
		return outcome;
	}

	/** @param options.megabits the rate of the server's link */
	async flare({ megabits = this.#links.megabitsPerSecond, isQuantized = false } = {}): Promise<Outcome> {
		const { runner, variation } = this.#conditions;
		if (variation.side === "althing") return { system: "FLARE", figures: {} };

		const rounds = roundsOf(this.#schedule);
		const { data, model } = largeJobFile(this.#parameters, rounds, 0);
		const { records, inputs, test } = await shareRecords(data.set, this.#links.sites, runner.folder);
		const widths = [inputs, ...model.hidden, test.labelNames.length];
		const job = { ...FLARE_STEP, name: data.set, rounds, widths, records, isQuantized };

		const name = `${this.#name}, server at ${megabits}${isQuantized ? ", quantized" : ""}`;
		const links = { ...this.#links, serverMegabitsPerSecond: megabits };
		return await measureFlare(runner, name, job, this.#schedule, links, this.#timeoutMs);
	}

	async plainTcp(): Promise<Outcome> {
		const { runner, variation } = this.#conditions;
		if (variation.side === "althing") return { system: "Plain TCP", figures: {} };

		const setting = { vectorBytes: VALUE_BYTES * this.#parameters, rounds: roundsOf(this.#schedule) };
		const program = runner.python("numeric", "tcp_all_reduce", setting);
		const limited = { ...program, links: this.#links, timeoutMs: this.#timeoutMs };
		return await follow(runner, this.#name, "Plain TCP", limited, this.#schedule);
	}

	/** The time of one vector on a site's link. */
	get #vectorSeconds(): number {
		return (8 * VALUE_BYTES * this.#parameters) / (this.#links.megabitsPerSecond * 1e6);
	}

	/** Allows for rounds in which one link carries every site's vector both ways, at half its rate. */
	get #timeoutMs(): number {
		const vectors = 2 * this.#links.sites * (roundsOf(this.#schedule) + 1);
		return TIMEOUT_MS + Math.ceil(2000 * TIMEOUT_FACTOR * vectors * this.#vectorSeconds);
	}
}
