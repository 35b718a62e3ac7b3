/**
 * Recognizes a column that seems to identify persons, by its name and its values. personChoice.ts decides what follows.
 */

import type { RecordSource, SourceTexts } from "#src/data/columns.ts";
import { keyColumnsOf } from "#src/data/features/keyColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import { textHashes } from "#src/data/hashing/textHash.ts";
import { isRecordKeyName } from "#src/data/identifierNames.ts";
import { matchesNobody } from "#src/data/keys/fields.ts";
import { fileNamer, ignoredBy, type Mapping } from "#src/data/mapping/keys.ts";
import { MAX_DISTINCT } from "#src/data/occurrenceCounter.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { RowWarning } from "#src/data/survey/recordSurvey.ts";
import { RepeatScreen } from "#src/data/survey/repeatScreen.ts";
import { formatOption } from "#src/shell.ts";
import { BottomK, type SamplePart } from "../overlap/bottomK.ts";
import { textsUntil } from "../sources/sourceFormats.ts";

const ID_WORD = "(?:id|identifier|uuid|guid|key|no|nr|nbr|num|number|nummer|ref|hash|pseudonym)";
const PERSON_WORD =
	"(?:patient(?:en)?|pat|pt|person(?:en)?|subject|subj|participant|respondent|individual|member|customer|cust|client|kunden?|user|employee|student|borrower|policyholder|beneficiary|cardholder|donor|enrollee|claimant|resident|recipient)";
const PERSON_NAME = new RegExp(
	`(?:^| )(?:${PERSON_WORD} ?(?:${ID_WORD}|name|code)|id ${PERSON_WORD}|u?subjid|pid|mrn|ssn|nhs ?${ID_WORD}|e ?mail(?: address)?|pseudonym)$|^${PERSON_WORD}$`,
);
/** Unlike `donor`, `pid` or `total_patient_number`, these names mean nothing but an identifier. */
const CERTAIN_NAME = new RegExp(
	`(?:^| )(?:${PERSON_WORD} ?(?:id|identifier|uuid|guid|pseudonym)|mrn)$|^(?:${PERSON_WORD} ?${ID_WORD}|id ${PERSON_WORD}|u?subjid|ssn|nhs ?${ID_WORD}|medical record ${ID_WORD}|pseudonym)$`,
);
const ID_NAME = /(?:^| )(?:id|id ?(?:code|no|nr|num|number)|identifier|uuid|guid)$/;
/** Things that have ids and many rows, but whose privacy is not at stake. */
const OTHER_NAME =
	/(?:^| )(?:ward|hospital|clinic|site|center|centre|facility|department|dept|unit|branch|store|shop|merchant|product|item|sku|category|type|class|source|region|district|county|city|country|zip|postal|postcode|provider|doctor|physician|drug|diagnosis|diag|icd\d*|code|concept|batch|lot|study|trial|school)(?: |$)/;
/** What belongs to one person, although it is no id of them. */
const PERSONAL_NAME =
	/(?:^| )(?:(?:first|last|full|given|family|sur|user) ?name|(?:tele)?phone|mobile|iban|passport|(?:account|acct|card|policy|household|family|ip|home|street) ?(?:id|no|nr|num|number|address))(?: |$)|^(?:name|address|account)$/;
/** UUIDs, long hexadecimal digests, email addresses, and serial numbers with a prefix such as `P-00123`. */
const ID_VALUE =
	/^(?:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|(?=\d*[a-f])[\da-f]{16,128}|[^\s@]{1,64}@[^\s@]{1,255}|[a-z]{1,8}[-_]?\d{5,20})$/i;

/** With fewer distinct values, a column is taken for a category, depending on how clear its name is. */
const MIN_NAMED_PERSONS = 8;
const MIN_UNNAMED_PERSONS = 30;
/** Without a clear name, this share of the values must repeat, so that a few duplicate rows raise no alarm. */
const MIN_REPEATED_SHARE = 0.05;
/** The distinct values of a column that a pass counts. */
const SAMPLED_VALUES = 8192;
const SAMPLE_RANGE = 2 ** 48;
/** Most tables have a column such as `id`, and few of those hold persons, so only small ones are worth a pass. */
const MAX_ROWS_FOR_PLAIN_IDS = 100_000;

/** Splits `PatientID` and `patient_id` into the same lowercase words. */
function wordsOf(name: string): string {
	const spaced = name.replace(/(\p{Ll})(\p{Lu})/gu, "$1 $2").replace(/[^\p{L}\p{N}]+/gu, " ");
	return spaced.trim().toLowerCase();
}

function hintOf(name: string): "person" | "other" | "id" | undefined {
	const words = wordsOf(name);
	if (PERSON_NAME.test(words) || CERTAIN_NAME.test(words)) return "person";
	if (OTHER_NAME.test(words)) return "other";
	return ID_NAME.test(words) ? "id" : undefined;
}

/** Whether a column's name alone suggests that it identifies persons. */
export function suggestsPerson(name: string): boolean {
	return hintOf(name) === "person";
}

/** Whether a column's name suggests that it identifies persons or records. */
export function suggestsId(name: string): boolean {
	return suggestsPerson(name) || hintOf(name) === "id" || isRecordKeyName(name);
}

/** Whether a column's name is clear enough to make it the person without a question. */
export function namesPerson(name: string): boolean {
	const words = wordsOf(name);
	return CERTAIN_NAME.test(words) && !/^(?:has|is|no|missing|valid) /.test(words);
}

/**
 * Returns the file's names for the key and ignored columns that may identify persons.
 * @param rows leaves out the columns that are not sketched in so large a table. One thread has to read them
 */
export function listIdColumns(description: DatasetSchema, mapping: Mapping = {}, rows = 0): string[] {
	if (rows > MAX_DISTINCT) return [];
	const unread = [...keyColumnsOf(description), ...(description.ignore ?? []), ...ignoredBy(mapping)];
	const skipsPlainIds = unread.some(namesPerson) || rows > MAX_ROWS_FOR_PLAIN_IDS;
	return unread.filter(skipsPlainIds ? suggestsPerson : suggestsId).map(fileNamer(mapping));
}

/** Whether a column such as `case_id` or `household_id` only groups the records that a column `id` identifies. */
export function groupsRecords(name: string, header: readonly string[]): boolean {
	return hintOf(name) === "id" && wordsOf(name) !== "id" && header.some((one) => wordsOf(one) === "id");
}

/** Whether a name is a bare word such as `donor`, under which a table may as well hold the donor's age. */
export function namesOnlyRole(name: string): boolean {
	return new RegExp(`^${PERSON_WORD}$`).test(wordsOf(name));
}

/** Whether a text is spelled like an identifier. */
export function isSerial(text: string): boolean {
	return ID_VALUE.test(text);
}

/**
 * Whether a column may get codes. One that seems to identify persons must not, or the model would have a weight for each.
 * @param hasSerials whether its texts are mostly spelled like identifiers
 */
export function mayHoldCodes(name: string, hasSerials: boolean): boolean {
	const hint = hintOf(name);
	return hint === "other" || (hint !== "person" && !hasSerials && !PERSONAL_NAME.test(wordsOf(name)));
}

function hasIdValues(texts: readonly string[]): boolean {
	const present = texts.filter((text) => !matchesNobody(text));
	return present.filter((text) => isSerial(text.trim())).length > 0.9 * present.length;
}

/** A column such as `email` may hold frequencies. Ids may be `101.002` or long random fractions, but not `0.32`. */
function hasFractions(texts: readonly string[]): boolean {
	return texts.filter((text) => /^0[.,]\d{1,4}$/.test(text)).length > 0.1 * texts.length;
}

/** Files spell one serial number as `17`, `017` or `17.0`, by the type of their column. */
function bareId(text: string): string {
	return text.startsWith("0") || text.endsWith(".0") ? text.replace(/^0*(\d+)(?:\.0)?$/, "$1") : text;
}

/** @param texts the number of rows with each distinct text, or with each of a uniform sample of the texts */
export function isRepeatedId(name: string, texts: ReadonlyMap<string, number>): boolean {
	const cells = new Map<string, number>();
	for (const [text, rows] of texts) cells.set(bareId(text), rows + (cells.get(bareId(text)) ?? 0));

	const hint = hintOf(name);
	if (hint === "other" || cells.size < MIN_NAMED_PERSONS) return false;
	if (hint === undefined && !hasIdValues([...cells.keys()].slice(0, 100))) return false;
	if (hasFractions([...cells.keys()])) return false;
	const repeated = [...cells].filter(([text, rows]) => rows > 1 && !matchesNobody(text)).length;
	if (hint === "person") return repeated > 0;
	return cells.size >= MIN_UNNAMED_PERSONS && repeated >= MIN_REPEATED_SHARE * cells.size;
}

const ROW_ONLY =
	"Epsilon covers one row, not one person, and the guarantee for a person weakens quickly as their number of rows grows.";

/** Returns the line of a schema that names a column as the person. */
export function formatPersonKey(column: string): string {
	return `person: ${/^[A-Za-z_]\w*$/.test(column) ? column : JSON.stringify(column)}`;
}

/** Says why a repeated id matters, and what to write. */
export function personAdvice(column: string): string {
	return `${ROW_ONLY} To protect persons, write \`${formatPersonKey(column)}\` in the schema, or pass ${formatOption("--person", column)}.`;
}

/** Returns a warning that ends with {@link personAdvice}, and has the facts to give other advice instead. */
export function warnOfPersons(kind: RowWarning["kind"], finding: string, column: string): RowWarning {
	const person = { column, problem: `${finding} ${ROW_ONLY}` };
	return { kind, message: `${finding} ${personAdvice(column)}`, person };
}

/** Only a warning with the facts of a `person` stops a registration. */
export function repeatedIdWarning(column: string, header: readonly string[] = []): RowWarning {
	const finding = `Column "${column}" looks like an identifier that occurs in several rows, but the schema names no person.`;
	const { person, ...warning } = warnOfPersons("repeatedId", finding, column);
	return groupsRecords(column, header) ? warning : { ...warning, person: person! };
}

/** Runs {@link idSamplesIn} on each shard of a source, and hands over the answers in their order. */
export type IdSampler = (
	places: readonly number[],
	take: (samples: readonly SamplePart<string>[]) => void,
) => Promise<void>;

/**
 * Samples the distinct values of some columns, with their counts.
 * @param isCandidate judges a column, by its index, on the first chunk. The others' samples stay empty.
 * @throws AlthingError `data.*`
 */
export async function idSamplesIn(
	texts: SourceTexts,
	places: readonly number[],
	isCandidate: (index: number, cells: readonly string[]) => boolean = () => true,
): Promise<SamplePart<string>[]> {
	const samples = places.map(() => new BottomK<string>(SAMPLED_VALUES, SAMPLE_RANGE));
	let candidates: number[] | undefined;
	for await (const cells of texts.chunks(places)) {
		candidates ??= [...places.keys()].filter((i) => isCandidate(i, cells[i]!));
		if (candidates.length === 0) break;
		for (const i of candidates) {
			const [hashes] = textHashes(cells[i]!.map(bareId));
			for (const [row, text] of cells[i]!.entries()) samples[i]!.add(hashes[row]!, () => text);
		}
	}
	return samples.map((sample) => sample.part());
}

/**
 * Returns the columns that may hold ids. A feature is a candidate only if its name suggests a person, and the label, clusters
 * and a key of one column never are.
 */
function idColumnsIn(source: RecordSource, description: DatasetSchema) {
	const { label, clusters = [] } = description;
	const key = keyColumnsOf(description);
	const others = [
		...(key.length === 1 ? key : []),
		...clusters,
		...(label.kind === "none" ? [] : [label.column]),
	];
	const [skipped, features] = [new Set(others.map(caseless)), new Set(source.columns.map(caseless))];
	return (source.texts?.columns ?? []).flatMap(({ name, holds, isRowNames }, place) => {
		const hint = hintOf(name);
		const mayHaveIds =
			hint === "person" || ((hint === "id" || holds === "texts") && !features.has(caseless(name)));
		if (!mayHaveIds || hint === "other" || isRowNames || skipped.has(caseless(name))) return [];
		return [{ name, place, hint }];
	});
}

type IdColumn = ReturnType<typeof idColumnsIn>[number];

/** Rules out columns during the registration pass, so that unique ids need no pass of their own. */
export class IdScreen extends RepeatScreen<IdColumn> {
	constructor(source: RecordSource, description: DatasetSchema) {
		super(source, idColumnsIn(source, description));
	}
}

/**
 * Finds repeated identifiers in a pass of its own, unless the first rows leave no candidate.
 * @returns the names of the columns
 * @throws AlthingError `data.*`
 */
export async function repeatedIdsIn(
	source: RecordSource,
	suspects: readonly IdColumn[],
	signal: AbortSignal,
	sampler?: IdSampler,
): Promise<string[]> {
	if (suspects.length === 0) return [];
	const texts = textsUntil(source, signal);
	const columns = suspects.map((column) => ({
		...column,
		sample: new BottomK<string>(SAMPLED_VALUES, SAMPLE_RANGE),
	}));
	let candidates = columns;
	const places = () => candidates.map(({ place }) => place);
	const isCandidate = (i: number, cells: readonly string[]) =>
		columns[i]!.hint !== undefined || hasIdValues(cells);
	const take = (samples: readonly SamplePart<string>[]) => {
		for (const [i, { sample }] of candidates.entries()) sample.merge(samples[i]!);
	};
	if (sampler === undefined) take(await idSamplesIn(texts, places(), isCandidate));
	else {
		for await (const cells of texts.chunks(places())) {
			candidates = columns.filter((_, i) => isCandidate(i, cells[i]!));
			break;
		}
		if (candidates.length > 0) await sampler(places(), take);
	}
	return candidates
		.filter(({ name, sample }) =>
			isRepeatedId(name, new Map(sample.sample().map(({ item, count }) => [item, count]))),
		)
		.map(({ name }) => name);
}
