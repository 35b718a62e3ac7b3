/** Turns the user's files into one table for each site, with its schema. */

import { parse } from "node:path";
import { printable } from "../../node/cli/common/text.ts";
import { statedByFlags } from "../../node/cli/data/formatOptions.ts";
import { readMappingFile } from "../../node/cli/data/mappingFile.ts";
import { isDictionary } from "../../node/cli/data/redcap.ts";
import { durationLook } from "../../node/data/describing/columnLook.ts";
import {
	createLikelyError,
	describeRecognized,
	recognizePerson,
} from "../../node/data/describing/personChoice.ts";
import { groupsRecords, isRepeatedId, suggestsPerson } from "../../node/data/describing/repeatedIds.ts";
import { settleCodes } from "../../node/data/report.ts";
import { durationNotice } from "../../node/data/sources/durationUnits.ts";
import { readableColumns } from "../../src/data/derivation/compile.ts";
import { inputColumns } from "../../src/data/derivation/modelInputs.ts";
import { isMissingWord } from "../../src/data/features/cellCodes.ts";
import { clusterLabel } from "../../src/data/features/clusterCodes.ts";
import { withClusterColumns } from "../../src/data/features/clusterColumns.ts";
import { requirePlainColumns } from "../../src/data/features/featureColumns.ts";
import { keyColumnsOf } from "../../src/data/features/keyColumns.ts";
import { normalText } from "../../src/data/features/text.ts";
import { sameName, sharedSchema } from "../../src/data/formats/statedFormats.ts";
import { fileNamer, ignoredBy } from "../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { organizationName } from "../names.ts";
import { DEFAULT_NODES, MAX_NODES, MIN_NODES, type OwnDataOptions } from "../options.ts";
import { readCategories } from "./declaredCategories.ts";
import { durationUnit, requireOnlyDurations } from "./durations.ts";
import {
	anyValueOf,
	countsOf,
	declaredLook,
	inferredSchema,
	inOrder,
	type Look,
	lookAt,
	settleCells,
	unusable,
	withoutDoubtfulId,
} from "./inferredSchema.ts";
import { inOneFormat, statedForFile } from "./oneFormat.ts";
import {
	type FileTable,
	MAX_CELLS,
	type Notify,
	readTable,
	rowCount,
	rowsAt,
	type Source,
	stacked,
	type Table,
} from "./table.ts";

export interface Site {
	readonly name: string;
	/** Only the columns that the schema uses. */
	readonly table: Table;
	readonly schema: DatasetSchema;
}

/** Enough for a comparison, and quick to resample. */
const TEST = { share: 0.2, maxRecords: 10_000 };
const MAX_NAME_LENGTH = 60;
const SEED = 2024;

/**
 * @param given a public schema; without one, it is inferred
 * @throws AlthingError `usage.invalid`, `data.*`
 */
export async function readSites(
	options: OwnDataOptions,
	given: DatasetSchema | undefined,
	notify: Notify,
): Promise<Site[]> {
	const { files, siteColumn, nodes = DEFAULT_NODES } = options;
	const stems = files.map((file) => parse(file).name);
	const names = (new Set(stems).size === files.length ? stems : files).map(siteName);
	if (files.length > 1 && options.key !== undefined) {
		// Sites that match their records by key have different columns.
		const sites: Site[] = [];
		for (const [at, file] of files.entries()) {
			const { tables, schema } = await readFiles({ ...options, files: [file] }, given, notify, true);
			sites.push({ name: names[at]!, table: tables[0]!, schema });
		}
		return sites;
	}

	const { tables, schema } = await readFiles(options, given, notify);
	const [table] = tables as [Table];
	if (files.length > 1) return tables.map((one, at) => ({ name: names[at]!, table: one, schema }));
	const used = stacked([table], usedColumns(schema));
	if (siteColumn !== undefined)
		return rowsBySite(table.get(siteColumn)!, options, notify).map(([name, rows]) => ({
			...{ name, schema },
			table: rowsAt(used, rows),
		}));

	const clusters = coarsestClusters(table, schema);
	const dealt = clusters ? "clusters" : "records";
	notify(`The ${dealt} are assigned to ${nodes} sites at random. For the real split, pass --site-column.`);
	const units = shuffledUnits(table, clusters ?? personsOf(table, schema));
	if (units.length < nodes) throw unusable(`${files[0]} has too few ${dealt} for ${nodes} sites.`);
	return Array.from({ length: nodes }, (_, site) => ({
		...{ name: organizationName(site).name, schema },
		table: rowsAt(used, units.filter((_, at) => at % nodes === site).flat()),
	}));
}

/** Takes the same share of every site's records, or persons, as a test set that no node gets. */
export function withTestSet(sites: readonly Site[]): { readonly sites: Site[]; readonly test: Table } {
	const records = sites.reduce((sum, { table }) => sum + rowCount(table), 0);
	const share = Math.min(TEST.share, TEST.maxRecords / records);
	// A person who is tested at one site must not be learned at another.
	const isTested = new Map<string, boolean>();
	const parts = sites.map((site) => {
		const persons = personsOf(site.table, site.schema);
		const units = shuffledUnits(site.table, persons);
		const [train, test]: [number[][], number[][]] = [[], []];
		for (const [at, rows] of units.entries()) {
			const person = persons?.[rows[0]!];
			const tested = (person ? isTested.get(person) : undefined) ?? at < Math.round(share * units.length);
			if (person) isTested.set(person, tested);
			(tested ? test : train).push(rows);
		}
		return {
			site: { ...site, table: rowsAt(site.table, train.flat()) },
			test: rowsAt(site.table, test.flat()),
		};
	});
	return { sites: parts.map(({ site }) => site), test: stacked(parts.map(({ test }) => test)) };
}

/** Reads files that share a schema. @param mayLackLabel whether another site may have the label instead */
async function readFiles(
	options: OwnDataOptions,
	given: DatasetSchema | undefined,
	notify: Notify,
	mayLackLabel = false,
): Promise<{ readonly tables: readonly Table[]; readonly schema: DatasetSchema }> {
	const { files, sheet, siteColumn, key, clusters, ignore } = options;
	if (given !== undefined) requireNamedColumns(given);
	else if (options.mappings !== undefined)
		throw unusable(
			"--mapping maps a file to a schema, so pass --schema too. `althing data describe` drafts one.",
		);
	const flags = await statedByFlags(options);
	const categories = await readCategories(options.categoriesFile);
	const named = [options.label, options.person || undefined, key, siteColumn].filter(
		(name) => name !== undefined,
	);
	const header = { columns: named, line: options.headerLine };
	const dictionary = (await isDictionary(options.schema)) ? options.schema : undefined;
	const found: (FileTable & { readonly source: Source })[] = [];
	let cellsLeft = MAX_CELLS;
	for (const path of files) {
		const unitOf = (column: string) => durationUnit(given, column, path);
		const mappingFile = options.mappings?.get(path) ?? dictionary;
		const mapping =
			given && mappingFile
				? await readMappingFile(mappingFile, given, { path, sheet, stated: flags, warn: notify })
				: undefined;
		const stated = statedForFile(flags, given, mapping);
		const source = { path, sheet, stated, given: header, labelsFor: given, mapping, unitOf };
		const one = await readTable(source, cellsLeft, notify);
		cellsLeft -= one.table.size * rowCount(one.table);
		found.push({ ...one, source });
	}
	const read = found.map(({ table }) => table);

	const label = mayLackLabel && !read[0]!.has(options.label ?? "") ? undefined : options.label;
	const others = [...read[0]!.keys()].filter(
		(name) => ![label, siteColumn, ...(clusters ?? [])].includes(name),
	);
	const person = (options.person ?? choosePerson(read, others, { given, key }, notify)) || undefined;
	const roles = [label, person, key, siteColumn, ...(clusters ?? [])].filter((name) => name !== undefined);
	for (const [at, table] of read.entries())
		requireColumns(files[at]!, table, [...roles, ...(given ? usedColumns(given) : [])]);
	const all = new Set(read.flatMap((table) => [...table.keys()]));
	const inFiles = found.flatMap(({ table, source }) => [...table.keys()].map(fileNamer(source.mapping)));
	const formatted = Object.keys(flags.formats ?? {}).filter((name) => !(given && sameName(inFiles, name)));
	const unknown = [...ignore, ...categories.keys(), ...formatted].find((name) => !all.has(name));
	if (unknown !== undefined && !mayLackLabel) requireColumns(files[0]!, read[0]!, [unknown]);
	const common = [...all].filter((name) => read.every((table) => table.has(name)));
	if (given === undefined && common.length < all.size)
		notify(
			`Columns left out because some files lack them: ${[...all.difference(new Set(common))].join(", ")}. If only their names differ, pass --schema with a --mapping.`,
		);

	if (given !== undefined) {
		const ignored = [
			...(given.ignore ?? []),
			...found.flatMap(({ source }) => ignoredBy(source.mapping ?? {})),
		];
		const known = [...roles, ...usedColumns(given), ...ignored];
		const extra = [...all].filter((name) => !sameName(known, name));
		if (extra.length > 0) notify(`Columns left out because the schema lacks them: ${extra.join(", ")}.`);
	}

	const candidates = common.filter((name) => name === label || ![...roles, ...ignore].includes(name));
	const durations = [...(given ? usedColumns(given) : candidates)].filter((name) =>
		found.some((one) => one.durations.has(name)),
	);
	for (const name of durations) {
		if (given === undefined) requireOnlyDurations(name, found, files);
		notify(durationNotice(name, durationUnit(given, name, files[0]!)));
	}

	const looks = (given ? [] : candidates).map((name) => {
		const cells = read.map((table) => table.get(name)!);
		if (durations.includes(name)) return durationLook(name, cells.flat().includes(""));
		const declared = categories.get(name);
		if (declared) return declaredLook(name, cells.flat(), declared);
		const look = lookAt(name, cells, notify);
		return options.label === undefined ? withoutDoubtfulId(look, cells.flat()) : look;
	});
	const typed = given
		? inputColumns(withClusterColumns(given))
		: looks.flatMap((look) => anyValueOf(look) ?? []);
	const sites: Look[] = [siteColumn].flatMap((name) =>
		name === undefined
			? []
			: { name, kind: "category", hasGaps: false, isMeasured: false, declared: categories.get(name) },
	);
	const settled = [...looks, ...sites].map((look) => {
		const cells = read.map((table) => table.get(look.name)!);
		return [look.name, settleCells(look, cells, notify)] as const;
	});

	const codes = new Map(looks.map(({ name, likelyCode }) => [name, likelyCode]));
	const tables: Table[] = [];
	for (const [at, path] of files.entries()) {
		const cells = new Map([...read[at]!, ...settled.map(([name, ofFiles]) => [name, ofFiles[at]!] as const)]);
		const unread = typed.filter(({ name }) => !found[at]!.durations.has(name));
		const table = await inOneFormat(cells, found[at]!.source, unread, notify, (name, own) =>
			codes.set(name, own ?? codes.get(name)),
		);
		tables.push(withValuesIn(table, [label, siteColumn], path, notify));
	}
	const likelyCodes = [...codes].flatMap(([name, codes]) => (codes === undefined ? [] : { name, codes }));
	for (const warning of settleCodes({ likelyCodes }, options)) notify(warning);

	const schema = given
		? sharedSchema(given)
		: inferredSchema(stacked(tables, common), looks, { label, person, clusters, key }, notify);
	const kept = new Set([...usedColumns(schema), ...(siteColumn === undefined ? [] : [siteColumn])]);
	return { schema, tables: tables.map((table) => stacked([table], kept)) };
}

/**
 * Applies the node's rule to the user's files, because the nodes get only the columns that the schema uses.
 * @throws AlthingError `data.choose_unit`
 */
function choosePerson(
	tables: readonly Table[],
	names: readonly string[],
	{ given, key }: { readonly given: DatasetSchema | undefined; readonly key: string | undefined },
	notify: Notify,
): string | undefined {
	if (given?.person !== undefined) return undefined;
	const common = names.filter((name) => tables.every((table) => table.has(name)));
	const person = (given ?? key) === undefined ? recognizePerson(common) : undefined;
	if (person !== undefined) {
		notify(describeRecognized(person));
		return person;
	}

	const used = given === undefined ? new Set<string>() : usedColumns(given);
	const repeats = (name: string) =>
		tables.some((table) => isRepeatedId(name, countsOf(table.get(name) ?? [])));
	const likely = names.find(
		(name) => (suggestsPerson(name) || !used.has(name)) && !groupsRecords(name, names) && repeats(name),
	);
	if (likely !== undefined) throw createLikelyError(likely);
	return undefined;
}

function requireNamedColumns({ name, features }: DatasetSchema): void {
	if (!("columns" in features))
		throw unusable(`The testnet needs a schema that names its columns, and "${name}" does not.`);
	requirePlainColumns("The testnet", features);
}

function requireColumns(path: string, table: Table, names: readonly string[]): void {
	const absent = names.find((name) => !table.has(name));
	if (absent !== undefined)
		throw unusable(`${path} has no column "${absent}". It has: ${[...table.keys()].join(", ")}.`);
}

/** Leaves out the records that lack a value in one of the columns. */
function withValuesIn(
	whole: Table,
	names: readonly (string | undefined)[],
	path: string,
	notify: Notify,
): Table {
	let table = whole;
	for (const name of names.filter((one) => one !== undefined)) {
		const rows = table.get(name)!.flatMap((cell, row) => (cell === "" ? [] : row));
		const left = rowCount(table) - rows.length;
		if (left > 0)
			notify(`Left out ${left} of the records in ${path}, because "${name}" has no value in those records.`);
		table = rowsAt(table, rows);
	}
	if (rowCount(table) === 0) throw unusable(`${path} has no usable record.`);
	return table;
}

function usedColumns(schema: DatasetSchema): Set<string> {
	const ids = [...keyColumnsOf(schema), ...(schema.person === undefined ? [] : [schema.person])];
	return new Set([
		...ids.map(normalText),
		...readableColumns(withClusterColumns(schema)).map(({ name }) => name),
	]);
}

/** Groups rows by site. With `nodes`, the smallest sites become one. */
function rowsBySite(
	cells: readonly string[],
	{ siteColumn, nodes }: OwnDataOptions,
	notify: Notify,
): (readonly [name: string, rows: number[]])[] {
	const groups = [...Map.groupBy(cells.keys(), (row) => cells[row]!).values()];
	const found = `Column "${siteColumn}" names ${groups.length} ${groups.length === 1 ? "site" : "sites"}`;
	if (groups.length < (nodes ?? MIN_NODES)) throw unusable(`${found}, but ${nodes ?? MIN_NODES} are needed.`);
	if (groups.length > (nodes ?? MAX_NODES) && nodes === undefined)
		throw unusable(`${found}, and the limit is ${MAX_NODES}. Pass --nodes N to merge the smallest ones.`);

	const isMerged = nodes !== undefined && nodes < groups.length;
	const merged = groups.sort((a, b) => b.length - a.length).splice(isMerged ? nodes - 1 : groups.length);
	if (isMerged) notify(`${found}. The ${merged.length} smallest are merged into one.`);
	const named = new Map(
		groups.map((rows) => {
			const text = cells[rows[0]!]!;
			return [/\p{L}/u.test(text) ? text : `${siteColumn} ${text}`, rows];
		}),
	);
	const sites = inOrder([...named.keys()]).map((name) => [siteName(name), named.get(name)!] as const);
	return isMerged ? [...sites, [`${merged.length} other sites`, merged.flat()]] : sites;
}

function siteName(text: string): string {
	return printable(text).slice(-MAX_NAME_LENGTH);
}

function personsOf(table: Table, { person }: DatasetSchema): readonly string[] | undefined {
	return person === undefined ? undefined : table.get(normalText(person));
}

/** Returns each row's label in the cluster column that has the fewest. The rows without one stay together too. */
function coarsestClusters(table: Table, { clusters = [] }: DatasetSchema): readonly string[] | undefined {
	return clusters
		.map((name) => table.get(name)!.map((cell) => (isMissingWord(cell) ? "NA" : clusterLabel(cell))))
		.sort((one, other) => new Set(one).size - new Set(other).size)[0];
}

/** Returns the rows of each id, or else each row alone, in a random order that is the same in every run. */
function shuffledUnits(table: Table, ids: readonly string[] | undefined): number[][] {
	const random = seededRandomForTests(SEED);
	return [...Map.groupBy(new Array(rowCount(table)).keys(), (row) => ids?.[row] || row).values()]
		.map((rows) => ({ rows, lot: random() }))
		.sort((a, b) => a.lot - b.lot)
		.map(({ rows }) => rows);
}
