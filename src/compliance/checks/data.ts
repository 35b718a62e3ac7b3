/** Dataset checks: processing statements, columns read, identifiers, retention and erasure. */

import type { Statement } from "../../audit/declarations/statement.ts";
import type { Entry } from "../../audit/entry.ts";
import { afterDayMs } from "../evidence/deadlines.ts";
import type { Evidence } from "../evidence/evidence.ts";
import { STATEMENT_NOUNS } from "../registers/wording.ts";
import { quoted, series } from "../sentences.ts";
import { anyOf, type Case, type Check, isStale, judged, named, unknown } from "./check.ts";
import { namesIdentifier, namesPlaceOrDay } from "./identifiers.ts";
import { eachJob } from "./jobs.ts";

const NO_DATA = "No dataset is in scope.";
const NO_USE = "No records were read in scope.";
const UNNAMED_COLUMNS = "has columns that the log does not name";

/** @param judge receives the dataset's latest registration */
function eachDataset(
	judge: (dataset: string, added: Entry<"data.added">, log: Evidence) => Case | readonly Case[],
): Check["cases"] {
	return ({ log, datasets }) =>
		datasets.flatMap((name) => {
			const added = log.latest("data.added", name);
			const dataset = named("dataset", name);
			return added === undefined
				? unknown(dataset, "has no registration in the log")
				: judge(dataset, added, log);
		});
}

function eachUse(judge: (name: string, use: Entry<"data.used">, log: Evidence) => Case): Check["cases"] {
	return ({ log, activities }) =>
		activities.flatMap(({ name, uses }) => uses.map((use) => judge(name, use, log)));
}

function notStated(keys: readonly (keyof Statement)[]): string {
	const nouns = series(keys.map((key) => STATEMENT_NOUNS[key]));
	return `lacks a statement of its ${nouns}`;
}

/** A missing statement counts as no evidence, not as a failure. */
function stated(keysOf: (statement: Statement) => readonly (keyof Statement)[]): Check["cases"] {
	return eachDataset((name, added, log) => {
		const entry = log.latest("processing.stated", added.dataset);
		const statement = entry?.facts ?? {};
		const missing = keysOf(statement).filter((key) => statement[key] === undefined);
		return missing.length > 0
			? unknown(name, notStated(missing), entry ?? added)
			: judged(name, false, entry);
	});
}

function removalOf(added: Entry<"data.added">, log: Evidence): Entry | undefined {
	return log.all("data.removed", added.dataset).find(({ index }) => index > added.index);
}

/** Returns the observation of this registration, ignoring earlier datasets of the same name. */
function observationOf(added: Entry<"data.added">, log: Evidence): Entry<"observed.dataset"> | undefined {
	const observed = log.latest("observed.dataset", added.dataset);
	return observed !== undefined && observed.index > added.index ? observed : undefined;
}

/**
 * Whether the log names every column. It does not if columns are positional, too many for an entry, or known
 * only to a trainer.
 */
function isFullyNamed(added: Entry<"data.added">, log: Evidence): boolean {
	return !added.facts.furtherColumns && observationOf(added, log)?.facts.datesAndHighAges !== undefined;
}

export const dataChecks = {
	"data.legal_basis": {
		evidence: "cfg.dataset.policy",
		text: "The statement of each dataset names a legal basis, says whether there are special categories, and names an Article 9(2) condition if there are.",
		none: NO_DATA,
		holds: (datasets) => `The legal basis and the special categories, if any, are stated for ${datasets}.`,
		cases: stated(({ specialCategories = [] }) => [
			"legalBasis",
			specialCategories.length > 0 ? "specialCondition" : "specialCategories",
		]),
	},
	"data.hipaa_permission": {
		evidence: "cfg.dataset.policy",
		text: "The statement of each dataset names what permits its use under HIPAA, or that it is de-identified.",
		none: NO_DATA,
		holds: (datasets) => `The permission under HIPAA is stated for ${datasets}.`,
		cases: stated(() => ["hipaaPermission"]),
	},
	"data.register": {
		evidence: "inv.ropa",
		text: "The statement of each dataset has purpose, categories of people and of data, transfers and retention.",
		none: NO_DATA,
		holds: (datasets) => `All of these are stated for ${datasets}.`,
		cases: stated(() => ["purpose", "subjects", "categories", "transfers", "retainUntil"]),
	},
	"data.retention_stated": {
		evidence: "cfg.retention",
		text: "The statement of each dataset has a last day of retention.",
		none: NO_DATA,
		holds: (datasets) => `A retention date is stated for ${datasets}.`,
		cases: stated(() => ["retainUntil"]),
	},
	"data.retention_kept": {
		evidence: "meas.retention",
		text: "No dataset stayed registered beyond the last day of retention in its latest statement.",
		none: NO_DATA,
		holds: (datasets) => `The node did not keep ${datasets} registered past the retention date.`,
		cases: eachDataset((name, added, log) => {
			const statement = log.latest("processing.stated", added.dataset);
			const lastDay = statement?.facts.retainUntil;
			if (lastDay === undefined) return unknown(name, notStated(["retainUntil"]), added);
			const removed = removalOf(added, log);
			const heldUntilMs = removed === undefined ? log.asOfMs : Date.parse(removed.time);
			const isLate = heldUntilMs >= afterDayMs(lastDay);
			return judged(
				name,
				isLate && `stayed registered after its retention date, ${lastDay}`,
				added,
				statement,
				removed,
			);
		}),
	},
	"data.purpose": {
		evidence: "log.data.access",
		text: "Whenever a job, query or tuning run read a dataset, the statement then in force named a purpose.",
		none: NO_USE,
		holds: (uses) => `A purpose was stated before ${uses} read any record.`,
		cases: eachUse((name, use, log) => {
			const statement = log.all("processing.stated", use.dataset).findLast(({ index }) => index < use.index);
			return statement?.facts.purpose === undefined
				? unknown(name, `read dataset ${quoted(`${use.dataset}`)} before a purpose was stated`, use)
				: judged(name, false, statement, use);
		}),
	},
	"data.columns": {
		evidence: "meas.columns",
		text: "The columns logged for each reading are among those that the dataset was registered with.",
		none: NO_USE,
		holds: (uses) => `Only registered columns were read by ${uses}.`,
		cases: eachUse((name, use, log) => {
			const added = log.all("data.added", use.dataset).findLast(({ index }) => index < use.index);
			if (added === undefined || use.facts.furtherColumns || !isFullyNamed(added, log))
				return unknown(name, "read a dataset whose columns the log does not all name", use);
			const beyond = new Set(use.facts.columns).difference(new Set(added.facts.columns));
			return judged(
				name,
				anyOf([...beyond], (columns) => `read ${columns}, which the dataset was not registered with`),
				added,
				use,
			);
		}),
	},
	"data.identifiers": {
		evidence: "meas.identifiers",
		text: "No registered column has an English name of a direct identifier, such as a name, an address or a record number. Cells are not read.",
		none: NO_DATA,
		holds: (datasets) => `No column name of ${datasets} suggests a direct identifier.`,
		cases: eachDataset((name, added, log) => {
			const problem = anyOf(
				added.facts.columns.filter(namesIdentifier),
				(columns) => `may identify people directly through ${columns}`,
			);
			return problem === false && !isFullyNamed(added, log)
				? unknown(name, UNNAMED_COLUMNS, added)
				: judged(name, problem, added);
		}),
	},
	"data.safe_harbor": {
		evidence: "meas.identifiers",
		text: "No dataset declared as safe harbor has a column whose English name suggests an identifier, a small geographic area or a date, a feature of type date, or an age with a bound above 90. Cell values are not read.",
		none: "No dataset in scope is declared as safe harbor.",
		holds: (datasets) => `No column name or type of ${datasets} suggests such an identifier.`,
		cases: eachDataset((name, added, log) => {
			if (!added.facts.safeHarbor) return [];
			const observed = observationOf(added, log);
			const described = observed?.facts.datesAndHighAges;
			const suspect = added.facts.columns.filter(
				(column) => namesIdentifier(column) || namesPlaceOrDay(column),
			);
			const problem = anyOf(
				[...new Set([...suspect, ...(described ?? [])])],
				(columns) => `has ${columns}, which safe harbor may not allow`,
			);
			return problem === false && !isFullyNamed(added, log)
				? unknown(name, UNNAMED_COLUMNS, added)
				: judged(name, problem, added, observed);
		}),
	},
	"data.unlinked": {
		evidence: "log.job",
		text: "No job on a dataset declared as safe harbor matched records by their keys, as set intersections and all jobs on joined columns do.",
		none: "No job in scope used a dataset declared as safe harbor.",
		holds: (jobs) => `No records were matched by key in ${jobs}.`,
		cases: eachJob(({ name, uses: [use] }, proposed, { log }) => {
			const added = use && log.all("data.added", use.dataset).findLast(({ index }) => index < use.index);
			if (!added?.facts.safeHarbor) return [];
			return judged(
				name,
				proposed.facts.comparesKeys === true && "matched de-identified records by their keys",
				added,
				proposed,
			);
		}),
	},
	"data.unchanged": {
		evidence: "meas.quality",
		text: "The file of each registered dataset has the same size as when it was validated against its schema, and either the same modification time or the same digest.",
		none: NO_DATA,
		holds: (datasets) => `The node found no change in the file of ${datasets}.`,
		cases: eachDataset((name, added, log) => {
			if (removalOf(added, log) !== undefined) return [];
			const observed = observationOf(added, log);
			return observed?.facts.unchanged === undefined || isStale(log, observed)
				? unknown(name, "has no local file that the node examined recently", added)
				: judged(name, !observed.facts.unchanged && "has a file that changed or is gone", added, observed);
		}),
	},
	"erasure.withdrawn": {
		evidence: "log.erase",
		text: "After each erasure order, the dataset was removed and was not read unless it was registered again. Files and models are not examined.",
		none: "No erasure was ordered in scope.",
		holds: (datasets) => `The node removed ${datasets} as ordered.`,
		cases: ({ log, datasets }) =>
			datasets.flatMap((name) =>
				log.inPeriod("erasure.ordered", name).map((order) => {
					const registrations = log.all("data.added", name);
					const added = registrations.findLast(({ index }) => index < order.index);
					const anew = registrations.find(({ index }) => index > order.index)?.index ?? Infinity;
					const use = log.all("data.used", name).find(({ index }) => index > order.index && index < anew);
					const dataset = named("dataset", name);
					if (use !== undefined) return judged(dataset, "was read after its erasure was ordered", order, use);
					const removed = added && removalOf(added, log);
					return judged(
						dataset,
						removed === undefined && "was not removed after its erasure was ordered",
						order,
						removed,
					);
				}),
			),
	},
} satisfies Record<string, Check>;
