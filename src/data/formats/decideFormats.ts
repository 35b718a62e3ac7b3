/** Decides the decimal mark or date format of each column that is read, from all its cells. */
import { AlthingError } from "#crypto/error.ts";
import type { SourceTexts } from "../columns.ts";
import type { ColumnFormat, DecidedFormats, StatedFormats } from "../features/columnFormat.ts";
import { DATE_ORDERS } from "../features/dateTexts.ts";
import { isDated, isLenient } from "../features/featureColumns.ts";
import { DECIMAL_MARKS, type DecimalMark } from "../features/numberTexts.ts";
import { caseless } from "../features/text.ts";
import { type FileAlone, FilesAlone } from "./filesAlone.ts";
import { answerer, type Question } from "./formatAnswers.ts";
import type { Convention } from "./formatChoice.ts";
import { DateEvidence, type EvidencePart, NumberEvidence, type Totals } from "./formatEvidence.ts";
import { type FormatFinding, reportFindings } from "./formatFindings.ts";
import { type FormatColumn, formatsByColumn, mayHold } from "./statedFormats.ts";

export type EarlierFormat = DecidedFormats[number] &
	Partial<Pick<Question, "isInherited" | "isCompared" | "isDisputed">>;

export interface FormatRequest {
	/** Names the source in messages. */
	readonly source: string;
	readonly texts: SourceTexts;
	/** The columns to inspect. */
	readonly columns: readonly FormatColumn[];
	readonly stated: StatedFormats;
	/** The formats of the dataset's earlier files. */
	readonly earlier?: readonly EarlierFormat[] | undefined;
	/** How strongly the file type implies that the point in 1.234 is a decimal mark. */
	readonly pointConvention: Convention;
	/** Reads the cells instead of `texts`. */
	readonly gather?: EvidenceGatherer | undefined;
}

export type EvidenceRequest = Pick<FormatRequest, "source" | "columns" | "stated" | "earlier"> &
	Partial<Pick<FormatRequest, "pointConvention">>;

export interface ShardEvidence {
	readonly rows: number;
	readonly parts: readonly EvidencePart[];
	/** The number of its files. */
	readonly files: number;
	/** One list for each part. */
	readonly alone: readonly (readonly FileAlone[])[];
}

/** Runs {@link evidenceIn} on each shard of a source, and hands over the answers in their order. */
export type EvidenceGatherer = (
	request: EvidenceRequest,
	take: (evidence: ShardEvidence) => void,
) => Promise<void>;

export interface FormatDecision {
	readonly formats: DecidedFormats;
	/** For each decimal mark, the indices of the number columns whose cells are all empty or plain numbers. */
	readonly plain: Readonly<Record<DecimalMark, readonly number[]>>;
	/** The entries of `formats` that were stated, or that might not be inferred again from fewer columns. */
	readonly toRestate: DecidedFormats;
	/** Readings that the operator should check. */
	readonly warnings: readonly string[];
}

const FORMATS: Readonly<Record<Question["key"], readonly string[]>> = {
	decimal: DECIMAL_MARKS,
	dateFormat: DATE_ORDERS,
};

/**
 * Decides the formats in one pass over the columns that hold text.
 * @throws AlthingError as {@link reportFindings} and {@link formatsByColumn}, and any read error
 */
export async function decideFormats(request: FormatRequest): Promise<FormatDecision> {
	const { texts, gather, ...asked } = request;
	const { source, columns, pointConvention } = asked;
	const stated = formatsByColumn(request.stated, columns);
	const inquiry = new Inquiry(texts, asked);
	const { questions } = inquiry;
	if (gather === undefined) await inquiry.read();
	else if (questions.length > 0) await gather(asked, merging(inquiry));

	const formats = new Map(columns.map((column, i) => [column, stated[i]!]));
	const toRestate = new Map(formats);
	const findings: FormatFinding[] = [];
	for (const key of ["decimal", "dateFormat"] as const) {
		const asked = questions.filter((question) => question.key === key);
		const answer = answerer(asked, key === "decimal" ? pointConvention : "firm");
		for (const question of asked) {
			const { column } = question;
			const { format: index, findings: found } = answer(question);
			const format = FORMATS[key][index ?? -1];
			if (format !== undefined) formats.set(column, { ...formats.get(column), [key]: format });
			findings.push(
				...found.map((finding) => ({ ...finding, column: column.name, as: column.as, key, format })),
			);
			const { ambiguous: records, against } = question.evidence;
			const isUnshown = records.count > 0 && against.every(({ count }) => count === 0);
			if (found.length > 0 || isUnshown) toRestate.set(column, formats.get(column)!);

			const isReported =
				index === undefined || found.some(({ kind }) => kind === "other columns" || kind === "inherited");
			const files = isReported ? undefined : inquiry.alone.lacking(question, index);
			if (files) findings.push({ kind: "other files", column: column.name, key, format, records, files });
		}
	}
	const plain = (mark: DecimalMark) =>
		questions.flatMap(({ column, evidence }) => {
			const isPlain = evidence instanceof NumberEvidence && evidence.isPlain[mark];
			return isPlain && (formats.get(column)?.decimal ?? mark) === mark ? [column.place] : [];
		});
	return {
		formats: listed(formats),
		toRestate: listed(toRestate),
		plain: { point: plain("point"), comma: plain("comma") },
		warnings: await reportFindings(source, findings, texts.linesOf),
	};
}

/** Collects the evidence of one shard. @throws AlthingError as {@link formatsByColumn}, and any read error */
export async function evidenceIn(texts: SourceTexts, request: EvidenceRequest): Promise<ShardEvidence> {
	const inquiry = new Inquiry(texts, request);
	const rows = await inquiry.read();
	const parts = inquiry.questions.map(({ evidence }) => evidence.part());
	return { rows, parts, files: texts.files?.records.length ?? 0, alone: [...inquiry.alone.found.values()] };
}

function merging({ questions, alone }: Inquiry): (shard: ShardEvidence) => void {
	let before = 0;
	return (shard) => {
		for (const [i, { evidence }] of questions.entries()) evidence.merge(shard.parts[i]!, before);
		alone.merge(shard.alone, shard.files);
		before += shard.rows;
	};
}

function listed(formats: ReadonlyMap<FormatColumn, ColumnFormat>): DecidedFormats {
	return [...formats].flatMap(([{ name }, format]) =>
		Object.keys(format).length === 0 ? [] : [{ column: name, ...format }],
	);
}

/** The distinct cells that a pass remembers, at about 70 bytes each. */
const MAX_REMEMBERED = 2 ** 18;
const MAX_GROUPED_COLUMNS = 16;
/** The longest cells of a column that is grouped. */
const GROUPED_LENGTHS = { decimal: 6, dateFormat: 11 };

/** The open questions about a source's columns, and the pass that gathers their evidence. */
class Inquiry {
	readonly questions: readonly Question[];
	readonly alone: FilesAlone;
	readonly #texts: SourceTexts;
	readonly #request: EvidenceRequest;

	constructor(texts: SourceTexts, request: EvidenceRequest) {
		this.#texts = texts;
		this.#request = request;
		const formats = formatsByColumn(request.stated, request.columns);
		this.questions = request.columns.flatMap((column, i) => this.#questionsOf(column, formats[i]!));
		this.alone = new FilesAlone(this.questions, texts.files, request.pointConvention ?? "none");
	}

	#questionsOf(column: FormatColumn, format: ColumnFormat): Question[] {
		const { as, place, name } = column;
		const { holds } = this.#texts.columns[place]!;
		const before = this.#request.earlier?.find((one) => caseless(one.column) === caseless(name));
		const question = (key: Question["key"], evidence: Question["evidence"]): Question => {
			const [stated, earlier] = [
				FORMATS[key].indexOf(format[key] ?? ""),
				FORMATS[key].indexOf(before?.[key] ?? ""),
			];
			const { isInherited = false, isCompared = false, isDisputed = false } = before ?? {};
			const inheritance = { earlier, isInherited, isCompared, isDisputed };
			return { column, key, evidence, stated, ...inheritance, isLenient: as === undefined || isLenient(as) };
		};
		// Typed numbers can be dates of eight digits.
		const hasDates = isDated(as) ? holds !== "dates" : as === undefined && holds === "texts";
		return [
			...(mayHold(as, "number") && holds === "texts"
				? [question("decimal", new NumberEvidence(as, format))]
				: []),
			...(hasDates ? [question("dateFormat", new DateEvidence(isDated(as) ? as : undefined, format))] : []),
		];
	}

	/** @returns the number of records read */
	async read(): Promise<number> {
		const { questions } = this;
		const asked = [...new Set(questions.map(({ column }) => column.place))];
		if (asked.length === 0) return 0;

		const indexOf = new Map(asked.map((place, index) => [place, index]));
		const withStandIns = new Set(asked);
		for (const { column, evidence } of questions) {
			evidence.maxRemembered = MAX_REMEMBERED / questions.length;
			if (!evidence.takesStandIns) withStandIns.delete(column.place);
		}
		const grouped = await this.#grouped(asked);
		let before = 0;
		for await (const chunk of this.#texts.chunks(asked, withStandIns)) {
			for (const { column, evidence } of questions) {
				const cells = chunk[indexOf.get(column.place)!]!;
				for (let row = 0; row < cells.length; row++) evidence.add(cells[row]!, before + row + 1);
			}
			const rows = chunk[0]!.length;
			before += rows;
			this.alone.add(rows);
			if (!grouped || !questions.every(({ evidence }, i) => evidence.needsOnlyCounts(grouped.totals[i]!)))
				continue;
			for (const [i, { evidence }] of questions.entries()) evidence.takeCounts(grouped.totals[i]!);
			return grouped.rows;
		}
		return before;
	}

	/**
	 * Lets the source count the distinct cells, if the first ones are so short that there can be only few. The pass over
	 * the records then ends as soon as it has the places that the evidence keeps.
	 */
	async #grouped(places: readonly number[]): Promise<{ totals: Totals[]; rows: number } | undefined> {
		const { questions } = this;
		const { groups } = this.#texts;
		if (groups === undefined || places.length > MAX_GROUPED_COLUMNS) return undefined;
		for await (const chunk of this.#texts.chunks(places)) {
			const isShort = ({ column, key }: Question) =>
				chunk[places.indexOf(column.place)]!.every(({ length }) => length <= GROUPED_LENGTHS[key]);
			if (!questions.every(isShort)) return undefined;
			break;
		}

		const totals = questions.map((): Totals => new Map());
		let rows = 0;
		try {
			for await (const chunk of groups(places))
				for (const [place, cell, count] of chunk) {
					if (place === places[0]) rows += count;
					for (const [i, { column, evidence }] of questions.entries())
						if (column.place === place) evidence.addGroup(totals[i]!, cell, count);
				}
		} catch (error) {
			if (!(error instanceof AlthingError) || error.code === "data.pass_ended") throw error;
			// Too many groups exhaust the engine's memory. The full pass needs none, and meets any other fault again.
			return undefined;
		}
		return { totals, rows };
	}
}
