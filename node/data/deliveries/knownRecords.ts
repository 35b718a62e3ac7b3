/** Decides what follows if the node already knows records or persons of a delivery. */
import { AlthingError } from "#crypto/error.ts";
import { columnsNamed } from "#src/data/columnOrder.ts";
import { keyColumnsOf } from "#src/data/features/keyColumns.ts";
import { isRecordKeyName } from "#src/data/identifierNames.ts";
import { entriesOf, ignoredBy } from "#src/data/mapping/keys.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import { shortList } from "#src/data/shortList.ts";
import type { DataSummary } from "#src/data/survey/recordSurvey.ts";
import { COUNTED_TWICE } from "#src/data/survey/repeatedRecords.ts";
import { FIRST_DELIVERY } from "#src/privacy/budget/deliveries.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import type { Related } from "../accounts/recordIndex.ts";
import { accountsOfAll, type Delivery } from "../delivery.ts";
import { findRepeatedId } from "../describing/personChoice.ts";
import { personAdvice, suggestsPerson } from "../describing/repeatedIds.ts";
import { accountOf, type RegisteredDataset } from "../registered.ts";
import { hasSameRecords } from "../splitChoice.ts";
import { digestsOf, filesOf } from "./joined.ts";

export interface KnownRecords {
	/** The delivery's own accounts, and those that have paid for its records before. */
	readonly accounts: readonly number[];
	/** Whether records may have been read before under another train/test split. */
	readonly mayChangeSides: boolean;
	readonly warnings: readonly string[];
}

interface Compared {
	readonly dataset: RegisteredDataset;
	/** The deliveries that stay. */
	readonly kept: readonly Delivery[];
	readonly related: readonly Related[];
	/** Whether the operator has declared estimated matches false. Exact ones stand. */
	readonly isVouched: boolean;
}

const VOUCH = "If this match is a coincidence, repeat the command with `--reason TEXT`.";

/** @throws AlthingError `data.known_records`, `data.several_budgets`, `data.not_disjoint` */
export function knownRecords(added: Delivery, compared: Compared): KnownRecords {
	const { dataset, related, isVouched } = compared;
	requireNewToDataset(added, compared);
	const mayHaveRows = (one: Related) =>
		hasRows(one, isVouched) || ((isAlike(one) || one.equalRows > 0) && !isVouched);
	const isOwn = ({ account }: Related) => account === accountOf(dataset);
	const foreign = listForeignRecords(compared);
	if (foreign.length > 0) {
		const isExact = foreign.some(({ rows }) => rows === "same");
		const isDoubt = (one: Related) =>
			(isAlike(one) || one.rows === "unread" || one.hasUncomparedPersons) && !one.hasCommonPerson;
		const has = !isExact && foreign.every(isDoubt) ? "may have" : "has";
		throw new AlthingError(
			"data.several_budgets",
			`The delivery ${has} records or persons of dataset ${namesOf(foreign)}, which has another privacy budget. Nothing was added. If that dataset was used only for validations, remove it with \`althing data rm\`, abort its jobs that have failed or not ended, and deliver the records again. The budget spent on them is then transferred with them. Otherwise, use the records under that dataset's name.${isExact ? "" : ` ${VOUCH}`}`,
			{ datasets: foreign.map((one) => one.dataset) },
		);
	}
	const isSingle = ({ union }: Related) => union === undefined;
	const matches = related.filter((one) => isOwn(one) && mayHaveRows(one));
	// A union matches whenever one of its deliveries does, and would bring the accounts of all.
	const own = matches.some(isSingle) ? matches.filter(isSingle) : matches;
	const paidBy = ({ deliveryAccounts: accounts = FIRST_DELIVERY }: Related) => ({ accounts });
	const accounts = accountsOfAll([added, ...own.map(paidBy)]);
	const withSamePersons = related.filter((one) => isOwn(one) && isSingle(one) && one.hasCommonPerson);
	if (!withSamePersons.every((one) => areNested(accounts, paidBy(one).accounts))) throw notDisjoint(dataset);
	const unpaid = related.filter((one) => isOwn(one) && !areNested(accounts, paidBy(one).accounts));
	requireComparedPersons(unpaid, compared);
	requireComparedRows(unpaid, compared);
	requireNoRepetition(compared);
	const doubts = related.filter((one) => one.rows === "contains");
	const doubt = `Every row of an earlier delivery to ${namesOf(doubts)} also appears in this delivery. This may be a coincidence, because the earlier delivery is small or its values are common. If the rows are duplicates, those records are now counted twice and are charged to two separate privacy budgets.`;
	return {
		accounts,
		mayChangeSides: own.length > 0,
		warnings: doubts.length === 0 ? [] : [doubt],
	};
}

/** @param unpaid the records of the dataset's budget whose persons the delivery must not have */
function requireComparedPersons(unpaid: readonly Related[], { dataset, kept, isVouched }: Compared): void {
	// A pass over all files has compared the persons of the deliveries that stay.
	const isCounted = (one: Related) =>
		one.dataset === dataset.name && kept.some(({ content }) => content === one.content);
	const uncompared = unpaid.filter((one) => one.hasUncomparedPersons && !isCounted(one));
	if (uncompared.length === 0 || isVouched) return;
	throw new AlthingError(
		"data.not_disjoint",
		`The new files may contain persons from earlier files of dataset ${namesOf(uncompared)}, because not all ids could be compared. Nothing was added. Add their rows without --disjoint and --replace, so that they keep their budget. If none of those persons has returned, repeat the command with \`--reason TEXT\`.`,
		{ name: dataset.name },
	);
}

/** @param unpaid the records of the dataset's budget that the delivery must not have */
function requireComparedRows(unpaid: readonly Related[], { isVouched }: Compared): void {
	const unread = unpaid.filter(({ rows }) => rows === "unread");
	if (unread.length === 0 || isVouched) return;
	throw new AlthingError(
		"data.known_records",
		`The new files may be an extract of earlier files of dataset ${namesOf(unread)}, which the node cannot compare with them. Nothing was added. If the records are all new, repeat the command with \`--reason TEXT\`.`,
	);
}

/** Returns the records of other budget accounts that a delivery has, or probably has. */
export function listForeignRecords({ dataset, related, isVouched }: Omit<Compared, "kept">): Related[] {
	const isSuspected = (one: Related) =>
		one.hasCommonPerson ||
		one.hasUncomparedPersons ||
		one.equalRows > 0 ||
		["lostIds", "unread"].includes(one.rows);
	return related.filter(
		(one) =>
			one.account !== accountOf(dataset) && (hasRows(one, isVouched) || (isSuspected(one) && !isVouched)),
	);
}

function hasRows({ rows }: Related, isVouched: boolean): boolean {
	return rows === "same" || (rows === "overlaps" && !isVouched);
}

function isAlike({ rows }: Related): boolean {
	return rows === "lostIds" || rows === "gainedIds";
}

function equalRowsOf(delivery: Pick<Delivery, "content">, related: readonly Related[]): number {
	return (
		related.find(({ content, equalRows }) => content === delivery.content && equalRows > 0)?.equalRows ?? 0
	);
}

/** Says how many records a correction has taken out of the dataset. */
export function correctionWarnings(replaced: readonly Delivery[], related: readonly Related[]): string[] {
	const rows = replaced.reduce((sum, one) => sum + one.trainingRows + one.heldOutRows, 0);
	const kept = replaced.reduce((sum, one) => sum + equalRowsOf(one, related), 0);
	if (kept >= rows) return [];
	const found =
		kept === 0
			? "The node cannot find them in the new files"
			: `About ${kept} of them are in the new files unchanged`;
	return [
		`The replaced files had ${rows} records. ${found}. If records were left out of the new files by mistake, replace the files again.`,
	];
}

/** The share of a delivery's records that another file must hold unchanged to be taken for a later export of them. */
const MIN_REPEATED_SHARE = 0.75;

/**
 * Refuses a delivery that might count some records twice, or replace the records of another file that it does not hold.
 * @throws AlthingError `data.known_records`, `data.lacks_records`
 */
export function requireExactSuccession(
	added: Delivery,
	replaced: readonly Delivery[],
	compared: Compared,
): void {
	const { dataset, related } = compared;
	const command = `althing data extend ${dataset.name} FILE`;
	requireComparable(added, compared);

	const lacked = replaced.find(
		(one) =>
			one.location.path !== added.location.path &&
			equalRowsOf(one, related) < MIN_REPEATED_SHARE * (one.trainingRows + one.heldOutRows),
	);
	if (lacked === undefined) return;
	throw new AlthingError(
		"data.lacks_records",
		`Too few records of ${deliveriesText(lacked)} appear unchanged in the file. Nothing was added. To replace the earlier records anyway, run \`${command} --replace NUMBER\`.`,
	);
}

/** Records are compared as the files write them, so they may go unrecognized if this share of the columns is recoded. */
const MAX_RECODED_SHARE = 1 / 3;

/** @throws AlthingError `data.known_records` if the node may be unable to recognize earlier records in a delivery */
function requireComparable(added: Delivery, { dataset, kept }: Compared): void {
	const recoding = describeRecoding(dataset, added, kept);
	if (recoding === undefined) return;
	throw new AlthingError(
		"data.known_records",
		`The file has ${recoding}. Nothing was added. If all its records are new, run \`althing data extend ${dataset.name} FILE --mapping MAPPING --reason TEXT\`. If it is a full export, pass \`--replace FIRST-LAST\` instead of \`--reason\`.`,
	);
}

/** Returns a warning if the new delivery's mapping may hide that it repeats earlier records. */
export function warnOfRecoding(
	dataset: RegisteredDataset,
	added: Delivery,
	kept: readonly Delivery[],
): string[] {
	const recoding = describeRecoding(dataset, added, kept);
	if (recoding === undefined) return [];
	return [
		`The delivery has no budget of its own: it has ${recoding}. For records that are all new, pass --reason TEXT. For a full export, use --replace; otherwise the earlier records in it are counted twice.`,
	];
}

/** Only the mappings decide, because other members can see which accounts pay. */
function describeRecoding(
	{ description }: RegisteredDataset,
	added: Delivery,
	kept: readonly Delivery[],
): string | undefined {
	if (description.person !== undefined || description.key !== undefined) return undefined;

	const columns = columnsNamed(description);
	const listCodings = ({ location: { mapping = {} } }: Delivery) => {
		const entries = entriesOf(mapping);
		return columns.map((column) => {
			const { values = {}, factor = 1, offset = 0 } = entries.get(column) ?? {};
			return { values, factor, offset };
		});
	};
	const own = listCodings(added);
	for (const earlier of kept) {
		const codings = listCodings(earlier);
		const recoded = columns.filter((_, i) => !isSameValue(own[i], codings[i]));
		if (recoded.length === 0 || recoded.length < MAX_RECODED_SHARE * columns.length) continue;
		return `different units or spellings from ${deliveriesText(earlier)} in ${shortList(recoded)}, so the node cannot determine whether it repeats earlier records`;
	}
	return undefined;
}

/** The error names no range of deliveries, because so few repeated rows are no reason to replace one. */
function requireNoRepetition({ dataset, kept, related, isVouched }: Compared): void {
	const repeated = kept.flatMap((one) => {
		const rows = equalRowsOf(one, related);
		return rows === 0 ? [] : `about ${rows} of ${deliveriesText(one)}`;
	});
	if (repeated.length === 0 || isVouched) return;
	throw new AlthingError(
		"data.known_records",
		`The new files repeat earlier records: ${shortList(repeated)}. ${COUNTED_TWICE} Nothing was added. Export the files without those records. If this match is a coincidence, run \`althing data extend ${dataset.name} FILE --reason TEXT\`.`,
	);
}

/**
 * Refuses a delivery after which a dataset without a person would have several rows of one, unless the operator has chosen
 * that. Each delivery's own survey sees only the ids that repeat within it.
 * @throws AlthingError `data.choose_unit`
 */
export function requireOneRowEach(
	{ repetitions }: DataSummary,
	{ dataset, kept, related, isVouched }: Compared,
): void {
	if (dataset.description.person !== undefined || dataset.isPerRow || isVouched) return;
	const returning = kept.map((one) => sharedIdOf(one, related)).find(Boolean);
	const column = returning ?? findRepeatedId(repetitions)?.column;
	if (column === undefined) return;
	throw new AlthingError(
		"data.choose_unit",
		`Ids in column "${column}" ${returning ? "also occur in earlier deliveries" : "occur in several rows"}, but the schema names no person. Nothing was added. ${personSteps(column)} To protect single rows, run \`althing data extend ${dataset.name} FILE --reason TEXT\`.`,
		{ column },
	);
}

/** Returns a warning if a dataset without a person has a column that is named like one. Any of those persons may return. */
export function warnOfReturning({ description }: RegisteredDataset, { location }: Delivery): string[] {
	const ignored = [...(description.ignore ?? []), ...ignoredBy(location.mapping ?? {})];
	const column = [...keyColumnsOf(description), ...ignored].find(suggestsPerson);
	if (column === undefined || description.person !== undefined) return [];
	return [
		`The delivery has no budget of its own, because a person in column "${column}" may also be in an earlier delivery. If no person can return, pass --disjoint.`,
	];
}

function sharedIdOf({ content }: Pick<Delivery, "content">, related: readonly Related[]): string | undefined {
	return related.find((one) => one.content === content && one.sharedId !== undefined)?.sharedId;
}

function personSteps(column: string): string {
	return `${personAdvice(column)} To do that, remove the dataset and add all its files again. It keeps its budget.`;
}

/** If the accounts of all deliveries with a person are nested, the innermost are charged for every release about them. */
function areNested(one: readonly number[], other: readonly number[]): boolean {
	return one.length > 0 && new Set([...one, ...other]).size === Math.max(one.length, other.length);
}

/**
 * Returns a warning if the operator has joined datasets in this one's budget. The node may be unable to match their
 * records, so it cannot tell whether one of them already has a delivery's.
 */
export function sharedByHand(dataset: RegisteredDataset, registered: readonly RegisteredDataset[]): string[] {
	const sharing = registered.filter((one) => accountOf(one) === accountOf(dataset));
	const others = sharing.map(({ name }) => name).filter((name) => name !== dataset.name);
	if (others.length === 0 || !sharing.some(({ budgetChosen, account }) => budgetChosen && account)) return [];
	return [
		`The delivery has no budget of its own, because its records may be in ${others.join(", ")}, with which ${dataset.name} shares a budget (set with --budget-of). If the records are in none of these datasets, pass --reason TEXT.`,
	];
}

/**
 * Returns a warning if the new delivery lacks a column that may be all that tells its records from earlier ones, or an
 * earlier one lacks its ids. Only headers decide, because other members can see which accounts pay.
 */
export function withoutIds(
	{ description }: RegisteredDataset,
	added: Delivery,
	kept: readonly Delivery[],
): string[] {
	if (kept.length === 0 || description.person !== undefined || description.key !== undefined) return [];

	const lacked = [...unmatchedColumns(added), ...kept.flatMap(unmatchedColumns).filter(isRecordKeyName)];
	if (lacked.length === 0) return [];
	const names = shortList([...new Set(lacked)].map((name) => `"${name}"`));
	return [
		`The delivery has no budget of its own: some files lack ${names}, so the node may not recognize records that were added before. For records that are all new, pass --reason TEXT.`,
	];
}

/** Returns the dataset's columns that some of a delivery's files lack, unless all of them have a record key. */
function unmatchedColumns({ location: { columns = [] } }: Delivery): string[] {
	const known = columns.filter(({ hashedAs, isRowNames }) => hashedAs !== null && !isRowNames);
	const hasKey = known.some(
		({ name, hashedAs, isPartial }) => !isPartial && isRecordKeyName(hashedAs ?? name),
	);
	return hasKey ? [] : known.filter(({ isPartial }) => isPartial).map(({ name }) => name);
}

export function notDisjoint({ name }: RegisteredDataset): AlthingError {
	return new AlthingError(
		"data.not_disjoint",
		`The new files contain persons who are already covered by another budget in dataset ${name}. Nothing was added. Add their rows without --disjoint and --replace, so that they keep that budget.`,
		{ name },
	);
}

/** A record that is in a dataset twice has twice the sensitivity that the noise is calibrated to. */
function requireNewToDataset(added: Delivery, { dataset, kept, related, isVouched }: Compared): void {
	const refusal = (range: Parameters<typeof deliveriesText>[0], advice = "", rows = 0) =>
		new AlthingError(
			"data.known_records",
			`The new files have ${rows > 0 ? `about ${rows} ` : ""}records of ${deliveriesText(range)} of dataset ${dataset.name}. Nothing was added. Deliver only new records. Use --replace only if the new files hold all records of what they replace. ${advice}`.trim(),
			{ first: range.first, last: range.last },
		);
	const same = new Set(related.filter(({ rows }) => rows === "same").map(({ content }) => content));
	const isCopied = (one: Pick<Delivery, "content" | "fingerprint">) =>
		hasSameRecords(one, added) || same.has(one.content);
	const copied = kept.find(isCopied);
	if (copied !== undefined) throw refusal(copied);
	if (kept.length === 0) return;
	const all = { first: kept[0]!.first, last: kept.at(-1)!.last, ...digestsOf(kept) };
	if (isCopied(all)) throw refusal(all);
	if (isVouched) return;
	const files = new Set(fileDigestsOf(added));
	const overlapped = new Set(related.filter(({ rows }) => rows === "overlaps").map(({ content }) => content));
	const withFile = kept.find((one) => fileDigestsOf(one).some((file) => files.has(file)));
	const repeated = withFile ?? [...kept, all].find((one) => overlapped.has(one.content));
	if (repeated !== undefined) {
		const [rows, column] = [equalRowsOf(repeated, related), sharedIdOf(repeated, related)];
		if (withFile !== undefined || rows > 0 || column === undefined) throw refusal(repeated, VOUCH, rows);
		const steps = dataset.description.person === undefined ? personSteps(column) : "";
		throw new AlthingError(
			"data.known_records",
			`Ids in column "${column}" of the new files also occur in ${deliveriesText(repeated)} of dataset ${dataset.name}, in rows that are partly equal. Nothing was added. If the rows correct earlier ones, use --replace with all records. If they are additional records of the same persons, repeat the command with \`--reason TEXT\`. ${steps}`.trim(),
			{ first: repeated.first, last: repeated.last },
		);
	}

	// A delivery that lacks the id column has the earlier accounts already, and a warning.
	const alike = new Set(related.filter(isAlike).map(({ content }) => content));
	const isPaid = ({ accounts }: Delivery) => accounts.every((one) => added.accounts.includes(one));
	const doubted = kept.find((one) => alike.has(one.content) && !isPaid(one));
	if (doubted === undefined) return;
	throw new AlthingError(
		"data.known_records",
		`The new files may contain records from ${deliveriesText(doubted)} of dataset ${dataset.name}: either the new or the earlier files lack ids, and many rows are otherwise equal. Nothing was added. Export the records with their ids. If the records are all new, repeat the command with \`--reason TEXT\`.`,
		{ first: doubted.first, last: doubted.last },
	);
}

/** Identifies each file by its bytes and sheet, and by its records in any format. */
function fileDigestsOf(delivery: Delivery): string[] {
	const ofFiles = filesOf(delivery).flatMap(({ digest, format, fingerprint }) => [
		digest && `${digest}/${format?.sheet?.name}`,
		fingerprint,
	]);
	return [...ofFiles, delivery.fingerprint?.split("/")[2]].flatMap((digest) => digest ?? []).map(String);
}

function namesOf(versions: readonly Related[]): string {
	return [...new Set(versions.map(({ dataset }) => dataset))].join(", ");
}
