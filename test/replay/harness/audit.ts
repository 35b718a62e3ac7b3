/** The replay audit of one case: record on a dataset, replay on each neighbour, compare. */
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import { ALL_TECHNIQUES, disclosureOf, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import type { Case } from "../cases/case.ts";
import type { Table, Tables } from "../cases/tables.ts";
import { compareCharges, undercharges } from "./charges.ts";
import { compareTapes, type Distances } from "./distances.ts";
import { exemptions } from "./exemptions.ts";
import { distinguishing } from "./facts.ts";
import type { MlflowListener } from "./mlflow.ts";
import { addOrRemove, keepingIntersection, type Pair, type Split } from "./neighbours.ts";
import { type Nodes, register } from "./nodes.ts";
import { addedAtTwoNodes, addedPerson, keyedPerson, personSite } from "./personNeighbours.ts";
import { compareLoss, measureMu } from "./privacyLoss.ts";
import { Run } from "./run.ts";

export interface CaseReport {
	readonly name: string;
	readonly neighbours: number;
	/** Calls of mechanisms at the node whose dataset changes, in one run. */
	readonly mechanisms: number;
	/** Largest distance between inputs over the declared sensitivity; at two nodes, privacy loss over the promise. */
	readonly largestRatio: number;
	/** The largest privacy loss over the charge, in a case that `checksCharge`. */
	readonly chargeRatio: number;
	readonly runs: number;
	/** Whether a node rehearsed its work on blank records, in order to pad it. */
	readonly isPadded: boolean;
	/** The kinds of session of secure aggregation whose masked inputs were compared. */
	readonly sessions: readonly ("full" | "fast")[];
	/** Of the jobs that ran: indices into the list of techniques. */
	readonly techniques: readonly number[];
	/** The same, of the jobs whose unit of privacy is the person. */
	readonly personTechniques: readonly number[];
	readonly findings: readonly { readonly neighbour: string; readonly what: readonly string[] }[];
	/** The neighbors without a finding that moved no input, which only a case that `mayFail` can have. */
	readonly skipped: readonly { readonly neighbour: string; readonly why: string }[];
}

/**
 * Messages race, so two runs on one dataset differ too. A difference counts if it separates this many runs on each
 * dataset, as one that follows from the records does; a fair coin does that once in 2^15 times.
 */
const CONFIRMATIONS = 8;

const WIDE_COLUMNS = 200;

export class Audit {
	readonly #stage: { readonly nodes: Nodes; readonly mlflow: MlflowListener };
	readonly #pairs = new WeakMap<Tables, Map<string, Pair[]>>();

	constructor(nodes: Nodes, mlflow: MlflowListener) {
		this.#stage = { nodes, mlflow };
	}

	/** @param choose the pairs to run, of all that the case has */
	async of(audited: Case, choose: (pairs: readonly Pair[]) => readonly Pair[]): Promise<CaseReport> {
		try {
			return await this.#compare(audited, choose);
		} catch (error) {
			return {
				name: audited.name,
				neighbours: 0,
				mechanisms: 0,
				largestRatio: 0,
				chargeRatio: 0,
				runs: 0,
				isPadded: false,
				sessions: [],
				techniques: [],
				personTechniques: [],
				findings: [{ neighbour: "the audit could not run", what: [`${(error as Error).stack}`] }],
				skipped: [],
			};
		}
	}

	async #compare(audited: Case, choose: (pairs: readonly Pair[]) => readonly Pair[]): Promise<CaseReport> {
		const pairs = choose(
			(await this.#pairsOf(audited)).filter(({ name }) => audited.only?.test(name) ?? true),
		);
		const recordings = new Map<Table, [Run, ...Run[]]>();
		const findings: CaseReport["findings"][number][] = [];
		const skipped: CaseReport["skipped"][number][] = [];
		let [largestRatio, chargeRatio, mechanisms, runs] = [0, 0, 0, 0];
		const run = (pair: Pair, recorded?: Run) => {
			runs++;
			const tables = [pair, pair.atNextNode].flatMap((at) => at?.[recorded ? "neighbour" : "dataset"] ?? []);
			return Run.of(audited, tables, this.#stage, recorded);
		};
		for (const pair of pairs) {
			const ours = recordings.get(pair.dataset) ?? [await run(pair)];
			recordings.set(pair.dataset, ours);
			const [recorded] = ours;
			const theirs = [await run(pair, recorded)];
			const distances = distancesOf(audited, pair, recorded, theirs[0]!);
			const isMeasured = audited.checksCharge && distances.violations.length === 0;
			const paid = isMeasured ? checkLastCharge(recorded, theirs[0]!) : undefined;
			const exempt = exemptions(pair, recorded.specs.map(disclosureOf));
			const factsOf = (some: readonly Run[]) => some.map(({ facts }) => facts);
			const differences = () =>
				distinguishing(factsOf(ours), factsOf(theirs)).filter(
					(line) => !exempt.some((pattern) => pattern.test(line.slice(2))),
				);
			while (theirs.length < CONFIRMATIONS && distances.violations.length === 0 && differences().length > 0) {
				// Runs on the dataset are repeated as recordings: with the same randomness they draw the same noise.
				if (ours.length <= theirs.length) ours.push(await run(pair));
				else theirs.push(await run(pair, recorded));
			}
			// A job that is refused on both datasets would pass without showing anything.
			const refusals = audited.mayFail || pair.name === "across a cap" ? [] : recorded.refusals.slice(0, 1);
			const isIdle = audited.mustMove && distances.largestRatio === 0;
			const what = [
				...refusals,
				...(isIdle ? ["no input moves"] : []),
				...distances.violations,
				...(paid?.violations ?? []),
				...recorded.tape.unmatched,
				...(audited.steps === 2 ? undercharges(recorded.tape, audited.changed, recorded.charges, 2) : []),
				...differences(),
			];
			if (what.length > 0) findings.push({ neighbour: pair.name, what });
			else if (audited.mayFail && !movesLastJob(recorded, theirs[0]!))
				skipped.push({ neighbour: pair.name, why: recorded.refusals[0] ?? "no input moves" });
			largestRatio = Math.max(largestRatio, distances.largestRatio);
			chargeRatio = Math.max(chargeRatio, paid?.largestRatio ?? 0);
			mechanisms = Math.max(mechanisms, recorded.tape.calls.get(audited.changed)?.length ?? 0);
		}

		const padded = pairs.find(({ dataset }) => recordings.get(dataset)![0].tape.rehearsals > 0);
		if (padded !== undefined) {
			runs++;
			const what = await this.#effectsOfRehearsals(audited, padded, recordings.get(padded.dataset)![0]);
			if (what.length > 0) findings.push({ neighbour: "the same dataset without rehearsals", what });
		}

		const specs = [...recordings.values()].flatMap(([recorded]) => recorded.specs);
		const techniquesOf = (some: typeof specs) => [
			...new Set(some.map((spec) => ALL_TECHNIQUES.indexOf(techniqueOf(spec)))),
		];
		return {
			name: audited.name,
			neighbours: pairs.length,
			mechanisms,
			largestRatio,
			chargeRatio,
			runs,
			isPadded: padded !== undefined,
			sessions: [...new Set([...recordings.values()].flatMap(([recorded]) => [...recorded.sessions]))],
			techniques: techniquesOf(specs),
			personTechniques: techniquesOf(specs.filter((spec) => traitsOf(spec).promise?.person)),
			findings,
			skipped,
		};
	}

	/** A rehearsal that changes a node's state can do so equally on both datasets, so no neighbor would show it. */
	async #effectsOfRehearsals(audited: Case, pair: Pair, recorded: Run): Promise<readonly string[]> {
		const tables = [pair, pair.atNextNode].flatMap((at) => at?.dataset ?? []);
		const unrehearsed = await Run.of(audited, tables, this.#stage, recorded, true);
		return compareTapes(recorded.tape, unrehearsed.tape, [], 1).violations;
	}

	async #pairsOf(audited: Case): Promise<Pair[]> {
		const { tables, changed, isJoined, sites } = audited;
		const known = this.#pairs.get(tables) ?? new Map<string, Pair[]>();
		this.#pairs.set(tables, known);
		const key = `${changed}/${isJoined}/${sites}`;
		known.set(key, known.get(key) ?? (await this.#newPairs(audited)));
		return known.get(key)!;
	}

	async #newPairs(audited: Case): Promise<Pair[]> {
		const { tables, changed, isJoined, sites } = audited;
		if (audited.pairs !== undefined) return await this.#splitting(audited, changed, audited.pairs);
		const { person, key } = (await tables(changed)).description;
		if (person === undefined)
			return await this.#splitting(audited, changed, isJoined ? keepingIntersection : addOrRemove);
		const first = await this.#splitting(audited, changed, personSite);
		if (key !== undefined) return keyedPerson(first, isJoined);
		if (sites === 1) return addedPerson(first);
		return addedAtTwoNodes(first, await this.#splitting(audited, changed + 1, personSite));
	}

	/** The node itself tells which part a record falls in: a name that is registered again keeps its split key. */
	async #splitting<Made>(
		audited: Case,
		index: number,
		make: (table: Table, split: Split) => Promise<Made>,
	): Promise<Made> {
		let node = (await this.#stage.nodes.start(audited))[index]!;
		const split = async (table: Table) => {
			// A node compares each table with all earlier ones, which takes seconds for hundreds of columns.
			if (table.header.length > WIDE_COLUMNS) {
				await this.#stage.nodes.stop();
				node = (await this.#stage.nodes.start(audited))[index]!;
			}
			try {
				const added = await register(node, table);
				const { persons: units = added.rows, heldOutPersons: heldOut = added.heldOutRows } = added;
				await node.admin.call("data.remove", { name: table.description.name });
				return { train: units - heldOut, heldOut };
			} catch (error) {
				if (error instanceof AlthingError && error.code.startsWith("data.")) return undefined;
				throw error;
			}
		};
		try {
			return await make(await audited.tables(index), split);
		} finally {
			await this.#stage.nodes.stop();
		}
	}
}

/** An earlier job, such as the training of an evaluated model, does not show that the last one has read the unit. */
function movesLastJob(recorded: Run, replayed: Run): boolean {
	const inputsAt = ({ tape }: Run, node: number) =>
		tape.calls
			.get(node)
			?.slice(recorded.earlierCalls.get(node))
			.map(({ input }) => input);
	return [...recorded.tape.calls.keys()].some(
		(node) => !isDeepStrictEqual(inputsAt(recorded, node), inputsAt(replayed, node)),
	);
}

function checkLastCharge({ tape, earlierCalls, charges, lastJob }: Run, replayed: Run): Distances {
	const own = charges.filter(({ job }) => job === lastJob);
	return compareCharges(measureMu(tape, replayed.tape, earlierCalls), own);
}

function distancesOf({ changed, sites, steps }: Case, pair: Pair, recorded: Run, replayed: Run): Distances {
	const nodes = Array.from({ length: sites }, (_, i) => changed + i);
	const each = compareTapes(recorded.tape, replayed.tape, nodes, Math.max(pair.steps, steps));
	if (sites === 1 || each.violations.length > 0) return each;
	const promises = recorded.specs.flatMap((spec) => traitsOf(spec).promise ?? []);
	return compareLoss(recorded.tape, replayed.tape, promises);
}
