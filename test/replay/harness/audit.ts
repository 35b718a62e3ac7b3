/** The replay audit of one case: record on a dataset, replay on each neighbour, compare. */
import { AlthingError } from "../../../crypto/error.ts";
import { ALL_TECHNIQUES, disclosureOf, techniqueOf } from "../../../src/catalog/techniques.ts";
import type { Case } from "../cases/case.ts";
import type { Table, Tables } from "../cases/tables.ts";
import { compareTapes } from "./distances.ts";
import { exemptions } from "./exemptions.ts";
import { distinguishing } from "./facts.ts";
import type { MlflowListener } from "./mlflow.ts";
import { addOrRemove, keepingIntersection, type Pair } from "./neighbours.ts";
import { type Nodes, register } from "./nodes.ts";
import { Run } from "./run.ts";

export interface CaseReport {
	readonly name: string;
	readonly neighbours: number;
	/** Calls of mechanisms at the node whose dataset changes, in one run. */
	readonly mechanisms: number;
	/** Largest distance between inputs over the declared sensitivity. */
	readonly largestRatio: number;
	readonly runs: number;
	/** Of the jobs that ran: indices into the list of techniques. */
	readonly techniques: readonly number[];
	readonly findings: readonly { readonly neighbour: string; readonly what: readonly string[] }[];
}

/**
 * Messages race, so two runs on one dataset differ too. A difference counts if it separates this many runs on each
 * dataset, as one that follows from the records does; a fair coin does that once in 2^15 times.
 */
const CONFIRMATIONS = 8;

const WIDE_COLUMNS = 200;

export class Audit {
	readonly #stage: { readonly nodes: Nodes; readonly mlflow: MlflowListener };
	readonly #pairs = new Map<Tables, Map<string, Pair[]>>();

	constructor(nodes: Nodes, mlflow: MlflowListener) {
		this.#stage = { nodes, mlflow };
	}

	/** @param choose the pairs to run, of all that the case has */
	async of(audited: Case, choose: (pairs: readonly Pair[]) => readonly Pair[]): Promise<CaseReport> {
		const pairs = choose(
			(await this.#pairsOf(audited)).filter(({ name }) => audited.only?.test(name) ?? true),
		);
		const recordings = new Map<Table, [Run, ...Run[]]>();
		const findings: CaseReport["findings"][number][] = [];
		let [largestRatio, mechanisms, runs] = [0, 0, 0];
		const run = (table: Table, recorded?: Run) => {
			runs++;
			return Run.of(audited, table, this.#stage, recorded);
		};
		for (const pair of pairs) {
			const ours = recordings.get(pair.dataset) ?? [await run(pair.dataset)];
			recordings.set(pair.dataset, ours);
			const [recorded] = ours;
			const theirs = [await run(pair.neighbour, recorded)];
			const steps = Math.max(pair.steps, audited.steps);
			const distances = compareTapes(recorded.tape, theirs[0]!.tape, audited.changed, steps);
			const exempt = exemptions(pair, recorded.specs.map(disclosureOf));
			const factsOf = (some: readonly Run[]) => some.map(({ facts }) => facts);
			const differences = () =>
				distinguishing(factsOf(ours), factsOf(theirs)).filter(
					(line) => !exempt.some((pattern) => pattern.test(line.slice(2))),
				);
			while (theirs.length < CONFIRMATIONS && distances.violations.length === 0 && differences().length > 0) {
				// Runs on the dataset are repeated as recordings: with the same randomness they draw the same noise.
				if (ours.length <= theirs.length) ours.push(await run(pair.dataset));
				else theirs.push(await run(pair.neighbour, recorded));
			}
			// A job that is refused on both datasets would pass without showing anything.
			const refusals = pair.name === "across a cap" ? [] : recorded.refusals.slice(0, 1);
			const what = [...refusals, ...distances.violations, ...differences()];
			if (what.length > 0) findings.push({ neighbour: pair.name, what });
			largestRatio = Math.max(largestRatio, distances.largestRatio);
			mechanisms = Math.max(mechanisms, recorded.tape.calls.get(audited.changed)?.length ?? 0);
		}
		const specs = [...recordings.values()].flatMap(([recorded]) => recorded.specs);
		const techniques = [...new Set(specs.map((spec) => ALL_TECHNIQUES.indexOf(techniqueOf(spec))))];
		return {
			name: audited.name,
			neighbours: pairs.length,
			mechanisms,
			largestRatio,
			runs,
			techniques,
			findings,
		};
	}

	/** The node itself tells which part a record falls in: a name that is registered again keeps its split key. */
	async #pairsOf(audited: Case): Promise<Pair[]> {
		const { tables, changed, isJoined } = audited;
		const known = this.#pairs.get(tables) ?? new Map<string, Pair[]>();
		this.#pairs.set(tables, known);
		const key = `${changed}/${isJoined}`;
		if (known.has(key)) return known.get(key)!;
		let node = (await this.#stage.nodes.start(audited))[changed]!;
		const split = async (table: Table) => {
			// A node compares each table with all earlier ones, which takes seconds for hundreds of columns.
			if (table.header.length > WIDE_COLUMNS) {
				await this.#stage.nodes.stop();
				node = (await this.#stage.nodes.start(audited))[changed]!;
			}
			try {
				const { rows, heldOutRows } = await register(node, table);
				await node.admin.call("data.remove", { name: table.description.name });
				return { train: rows - heldOutRows, heldOut: heldOutRows };
			} catch (error) {
				if (error instanceof AlthingError && error.code.startsWith("data.")) return undefined;
				throw error;
			}
		};
		try {
			known.set(key, await (isJoined ? keepingIntersection : addOrRemove)(await tables(changed), split));
		} finally {
			await this.#stage.nodes.stop();
		}
		return known.get(key)!;
	}
}
