/** Adds a delivery to a dataset, or replaces deliveries by their compacted or corrected files. */
import { resolve } from "node:path";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { deliveriesOf } from "#src/privacy/budget/deliveries.ts";
import { MAX_DELIVERIES } from "#src/privacy/budget/records.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { Extended, Extension } from "../../api/data/deliveries.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import type { Budgets } from "../../budget/budgets.ts";
import type { RecordIndex } from "../accounts/recordIndex.ts";
import type { UnusedAccounts } from "../accounts/unusedAccounts.ts";
import { dataExtended } from "../auditEntries.ts";
import { deliveryViews } from "../datasetViews.ts";
import { accountsOfAll, type Delivery, type DeliveryRange, isWithin } from "../delivery.ts";
import { placed, type StreamingConfig } from "../firstReading.ts";
import { accountOf, type RegisteredDataset, splitIdOf, splitKind } from "../registered.ts";
import { reportOf } from "../report.ts";
import { isAddress } from "../sources/address.ts";
import { hasSameRecords } from "../splitChoice.ts";
import type { DataStreams } from "../streaming/streams.ts";
import { type ReadDelivery, readDelivery } from "./deliveryReading.ts";
import { withDelivery } from "./deliveryStore.ts";
import { deliveriesIn, digestsOf, filesOf, joined, joinedLocation, latestOf } from "./joined.ts";
import {
	correctionWarnings,
	knownRecords,
	listForeignRecords,
	notDisjoint,
	requireExactSuccession,
	requireOneRowEach,
	sharedByHand,
	warnOfRecoding,
	warnOfReturning,
	withoutIds,
} from "./knownRecords.ts";
import { changedDeliveries, isUnder, newFiles, nothingNew } from "./newFiles.ts";

export interface GuardedExtension extends Extension {
	/**
	 * Set if the node chose what to replace, and a training follows at once. What would be a warning about lost or
	 * repeated records is then a refusal.
	 */
	readonly isAutomatic?: boolean;
}

export interface ExtensionContext {
	/** With all its deliveries. */
	readonly dataset: RegisteredDataset;
	readonly streams: DataStreams;
	readonly settings: StreamingConfig;
	readonly index: RecordIndex;
	readonly unused: UnusedAccounts;
	readonly budgets: Budgets;
	readonly audit: Pick<AuditLog, "append">;
	readonly actor: string | undefined;
	/** The latest registration under each name, removed or not. */
	registered(): readonly RegisteredDataset[];
	/** Returns a delivery with the present versions of its files. Throws `data.changed`. */
	confirm(delivery: Delivery): Promise<Delivery>;
	/** Returns a location with the embeddings of its texts and images. */
	embed(location: Delivery["location"], records: number): Promise<Delivery["location"]>;
	/** Whether the dataset has been neither removed nor extended meanwhile. */
	isCurrent(): boolean;
	keep(delivery: Delivery): Promise<void>;
}

/** A delivery that has been read, and has only the accounts of those that it replaces. */
interface Draft extends Omit<ReadDelivery, "records"> {
	readonly change: Extended["change"];
	readonly delivery: Delivery;
	readonly kept: readonly Delivery[];
	readonly replaced: readonly Delivery[];
}

/** @throws AlthingError `data.*`, `budget.delegated`, and as {@link UnusedAccounts.requireClosable}, all before anything is written */
export async function extend(extension: GuardedExtension, context: ExtensionContext): Promise<Extended> {
	const draft = await draftDelivery(extension, context);
	const counted = await withPersons(draft, context);
	const { dataset, settings } = context;
	const all = withDelivery(draft.kept, counted);
	const rows = all.reduce((sum, one) => sum + one.trainingRows + one.heldOutRows, 0);
	const grown = { ...dataset, location: joinedLocation(dataset.path, all), summary: { rows } };
	const { streamed } = placed(grown, extension.stream === true || counted.whole.isStreamed, settings);
	const delivery = { ...counted, whole: { ...counted.whole, isStreamed: streamed !== undefined } };
	return context.index.inTurn(() => commitDelivery({ ...draft, delivery }, extension, context));
}

async function draftDelivery(extension: Extension, context: ExtensionContext): Promise<Draft> {
	const { dataset, settings, confirm, index } = context;
	const deliveries = deliveriesIn(dataset);
	const { replace } = extension;
	const replaced = replace
		? deliveriesNamed(replace, deliveries)
		: await changedDeliveries(deliveries, confirm, settings);
	// Unless the operator asks for more, only one delivery's files are exchanged, and only for the same records.
	const mustBeSame = replace === undefined && replaced.length > 0;
	if (mustBeSame && replaced.length > 1) throw filesChanged(dataset, replaced);
	const next = deliveries.at(-1)!.last + 1;
	if (replaced.length === 0 && next > MAX_DELIVERIES)
		throw new AlthingError(
			"data.cannot_extend",
			`A dataset has at most ${MAX_DELIVERIES} deliveries. Register further records as a new dataset.`,
		);
	const kept = deliveries.filter((one) => !replaced.includes(one));
	const { capacity = capacityOf(replaced.length > 0 ? replaced : deliveries.slice(-1)) } = extension;
	const isReread = mustBeSame || (await hasSameFiles(extension, replaced, context));
	const reading = { ...context, kept, replaced, isReread, sketchKey: await index.key() };
	const readSheet = async (sheet: string | undefined) => {
		const files = await newFiles({ ...extension, sheet }, dataset, replaced, settings);
		return readDelivery(files, { ...extension, capacity }, reading);
	};
	const { records, ...read } = await readSheet(extension.sheet)
		.catch((error: unknown) => {
			// The only sheet of a replaced workbook may have a new name.
			const sheets = hasCode(error, "data.choose_sheet") ? (error.facts.sheets as string[]) : [];
			if (extension.sheet !== undefined || sheets.length !== 1) throw error;
			return readSheet(sheets[0]);
		})
		.catch((error: unknown) => {
			if (mustBeSame && error instanceof AlthingError) throw filesChanged(dataset, replaced);
			throw hasCode(error, "data.empty") ? nothingNew(dataset.name) : error;
		});
	const isSame = replaced.length > 0 && hasSameRecords(digestsOf(replaced), records);
	if (mustBeSame && !isSame) throw filesChanged(dataset, replaced);
	const { serial, whole } = latestOf(deliveries);
	const delivery = {
		...records,
		location: await context.embed(records.location, records.trainingRows + records.heldOutRows),
		first: replaced[0]?.first ?? next,
		last: replaced.at(-1)?.last ?? next,
		serial: serial + 1,
		id: toHex(randomBytes(8)),
		addedAt: replaced[0]?.addedAt ?? new Date().toISOString(),
		accounts: accountsOfAll(replaced),
		isDisjoint: replaced.length > 0 ? replaced.every((one) => one.isDisjoint) : extension.disjoint === true,
		whole,
	};
	const change = replaced.length === 0 ? "added" : isSame ? "compacted" : "corrected";
	return { ...read, change, delivery, kept, replaced };
}

/** Whether an extension names files of the deliveries that it replaces, and they are unchanged. */
async function hasSameFiles(
	{ path }: Extension,
	replaced: readonly Delivery[],
	{ confirm, settings }: ExtensionContext,
): Promise<boolean> {
	const named = path === undefined || isAddress(path) ? path : resolve(path);
	if (named !== undefined && !replaced.flatMap(filesOf).some((file) => isUnder(file.path, named)))
		return false;
	return (await changedDeliveries(replaced, confirm, settings)).length === 0;
}

/**
 * Counts the persons of the grown dataset, which takes a pass over all of it and shows exactly whether any has returned.
 * @throws AlthingError `data.not_disjoint`, `data.changed`
 */
async function withPersons(
	{ change, delivery, kept }: Draft,
	{ dataset, streams, settings, confirm }: ExtensionContext,
): Promise<Delivery> {
	if (delivery.persons === undefined) return delivery;
	const { description, splitKey, path } = dataset;
	const changed = await changedDeliveries(kept, confirm, settings);
	if (changed.length > 0) throw filesChanged(dataset, changed);
	const all = withDelivery(await Promise.all(kept.map(confirm)), delivery);
	const personsIn = async (some: readonly Delivery[]) => {
		if (some.length <= 1) return some[0]?.persons;
		const location = joinedLocation(path, some);
		return (await streams.survey({ location, description, splitKey, split: "person", settings, known: {} }))
			.persons;
	};
	const countOf = (persons: Delivery["persons"]) => (persons ? persons.training + persons.heldOut : 0);
	const persons = await personsIn(all);
	// Of two deliveries, the later one declares whether they share persons.
	const apart = all.filter(
		(one) => one !== delivery && (one.first < delivery.first ? delivery : one).isDisjoint,
	);
	if (apart.length > 0) {
		const together = apart.length === kept.length ? persons : await personsIn(withDelivery(apart, delivery));
		const others = change === "added" ? dataset.persons : await personsIn(apart);
		if (countOf(together) !== countOf(others) + countOf(delivery.persons)) throw notDisjoint(dataset);
	}
	return { ...delivery, whole: { ...delivery.whole, persons } };
}

/** Assigns the accounts and stores the delivery. It comes last, so a crash leaves at most an unused account. */
async function commitDelivery(
	draft: Draft,
	{ reason, isAutomatic }: GuardedExtension,
	context: ExtensionContext,
): Promise<Extended> {
	const { dataset, index, budgets, audit, actor } = context;
	const { change, delivery: read, kept, sketch, summary } = draft;
	const found = await index.related(joined(dataset, [read]), sketch);
	const isVouched = reason !== undefined;
	const foreign = change === "compacted" ? [] : listForeignRecords({ dataset, related: found, isVouched });
	const unused = await context.unused.select(foreign.map(({ account }) => account));
	const related = found.filter(({ account }) => !unused.has(account));
	if (!context.isCurrent())
		throw new AlthingError(
			"data.changed",
			`Dataset ${dataset.name} was removed or extended while the files were read. Nothing was added. Try again.`,
		);
	const account = accountOf(dataset);
	// Whether anyone has in fact returned must not decide the accounts, because other members can see their balance.
	const mayReturn = change === "added" && read.persons !== undefined && !read.isDisjoint;
	const isUnvouched = change !== "compacted" && !mayReturn && reason === undefined;
	const byHand = change === "added" ? sharedByHand(dataset, context.registered()) : [];
	const recoded = change === "added" ? warnOfRecoding(dataset, read, kept) : [];
	const returning = change === "added" && !read.isDisjoint ? warnOfReturning(dataset, read) : [];
	const unmatched = isUnvouched ? [...byHand, ...withoutIds(dataset, read, kept), ...recoded] : [];
	const shared = [...returning, ...unmatched];
	const declared =
		mayReturn || shared.length > 0
			? { ...read, accounts: deliveriesOf(budgets.ledger.account(account)!) }
			: read;
	const compared = { dataset, kept, related, isVouched };
	const known = change === "compacted" ? undefined : knownRecords(declared, compared);
	if (isAutomatic && known !== undefined) requireExactSuccession(read, draft.replaced, compared);
	if (known !== undefined) requireOneRowEach(summary, compared);
	const inherited = (known ?? declared).accounts;
	const hasNewAccount = inherited.length === 0;
	const composes = read.isDisjoint ? "disjoint" : "sequential";
	const modifiedMs = filesOf(read).reduce((oldest, file) => Math.min(oldest, file.modifiedMs), Infinity);
	// A refusal must open no account, because the newest one shows how much budget is left.
	const next = deliveriesOf(budgets.ledger.account(account) ?? {}).length + 1;
	await context.unused.requireClosable(
		unused,
		joined(dataset, [read]),
		{ account, deliveries: hasNewAccount ? [next] : inherited },
		hasNewAccount ? composes : undefined,
	);
	const accounts = hasNewAccount ? [await budgets.openDelivery(account, composes, modifiedMs)] : inherited;
	const closed = await context.unused.close(unused, { account, deliveries: accounts });
	if (known?.mayChangeSides || !keepsSides(draft, dataset)) {
		const dealing = splitIdOf({ ...dataset, revision: toHex(randomBytes(8)) });
		await budgets.openAccount(dataset.name, { dealing });
	}
	const delivery = { ...read, accounts };
	const alone = joined(dataset, [delivery]);
	await index.add(alone, sketch);
	const grown = joined(dataset, withDelivery(kept, delivery));
	await index.addUnion(grown, change === "added" ? dataset : undefined);
	await Promise.all([
		audit.append(dataExtended(grown, delivery, { actor, change, reason })),
		context.keep(delivery),
	]);
	const report = reportOf(summary);
	return {
		change,
		delivery: deliveryViews(alone, budgets.ledger)![0]!,
		newAccount: hasNewAccount,
		files: filesOf(delivery).length,
		rows: summary.rows,
		summary: report.summary,
		warnings: [
			...report.warnings,
			...(hasNewAccount ? budgets.missed.deliveryNotices(account, accounts[0]!) : []),
			...shared,
			...closed,
			...(known?.warnings ?? []),
			...(change === "corrected" ? correctionWarnings(draft.replaced, related) : []),
		],
	};
}

/** Whether every record of the replaced deliveries is certain to stay in its part of the train/test split. */
function keepsSides({ change, delivery, replaced }: Draft, dataset: RegisteredDataset): boolean {
	if (change !== "compacted") return change === "added";
	// Other splits hash a spelling that the digests ignore, such as the leading zeros of an id.
	if (!["occurrences", "cells"].includes(splitKind(dataset))) return false;
	if (digestsOf(replaced).fingerprint !== delivery.fingerprint) return false;
	if ([delivery, ...replaced].every(({ repeatedRows }) => repeatedRows === 0)) return true;
	return replaced.every(
		(one) => one.assignment === delivery.assignment && one.repeatedRows === delivery.repeatedRows,
	);
}

/** @throws AlthingError `data.no_delivery` */
function deliveriesNamed(range: DeliveryRange, deliveries: readonly Delivery[]): Delivery[] {
	const named = deliveries.filter((one) => isWithin(one, range));
	if (named[0]?.first === range.first && named.at(-1)?.last === range.last) return named;
	throw new AlthingError(
		"data.no_delivery",
		`Cannot replace ${deliveriesText(range)}. Specify complete deliveries, numbered as \`althing data show\` lists them.`,
		{ ...range },
	);
}

/** A declared capacity carries over, so that a forgotten flag does not publish a rounded size. */
function capacityOf(deliveries: readonly Delivery[]): number | undefined {
	if (deliveries.every(({ capacity }) => capacity === undefined)) return undefined;
	return deliveries.reduce(
		(sum, { publicSizes }) => sum + publicSizes.trainingRows + publicSizes.heldOutRows,
		0,
	);
}

function filesChanged({ name }: RegisteredDataset, changed: readonly Delivery[]): AlthingError {
	return new AlthingError(
		"data.changed",
		`Files of dataset ${name} have changed or are gone, in ${changed.map(deliveriesText).join(", ")}. Nothing was added. Restore them, or register replacement files with \`althing data extend ${name} [LOCATION] --replace NUMBER\` or \`--replace FIRST-LAST\`. Replaced deliveries keep their budget.`,
		{ name },
	);
}
