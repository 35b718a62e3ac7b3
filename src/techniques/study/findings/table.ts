/**
 * A table of findings gives the facts and the current sentence for each key. A key is a code, such as `study.ridge`, or
 * a code and a variant, such as `study.disclosive/few_events`.
 */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import type { Finding, FindingTable, Writer } from "../contract/finding.ts";

type Shapes = FindingTable["shapes"];
type FactsOf<Shape> = Shape extends z.ZodRawShape ? z.infer<z.ZodObject<Shape>> : never;
type FactsArgument<Shape> = keyof Shape extends never ? [] : [facts: FactsOf<Shape>];

export type Sentences<Table> = {
	readonly [Key in keyof Table]: (facts: FactsOf<Table[Key]>, writer: Writer) => string;
};

export interface Findings<Table> extends FindingTable {
	create<Key extends keyof Table & string>(key: Key, ...facts: FactsArgument<Table[Key]>): Finding;
	/** Returns the error that an analysis throws to refuse itself. */
	refuse<Key extends keyof Table & string>(key: Key, ...facts: FactsArgument<Table[Key]>): StudyRefusal;
}

export const findingSchema: z.ZodType<Finding> = z.object({
	code: z.string(),
	facts: z.looseObject({
		variant: z.string().exactOptional(),
		advice: z.array(z.lazy(() => findingSchema)).exactOptional(),
	}),
});

/** Refuses one analysis. Only its finding becomes part of the answer, and its message is for logs. */
export class StudyRefusal extends AlthingError {
	readonly finding: Finding;

	constructor(finding: Finding, message: string) {
		super(finding.code, message, finding.facts);
		this.finding = finding;
	}
}

export function isRefusal(error: unknown, code?: string): error is StudyRefusal {
	return error instanceof StudyRefusal && (code === undefined || error.code === code);
}

/** @param shapes for each key, the schema of each fact */
export function defineFindings<Table extends Shapes>(
	shapes: Table,
	sentences: Sentences<Table>,
): Findings<Table> {
	const table = { shapes, sentences } as FindingTable;
	const create = (key: string, facts?: unknown): Finding => {
		const [code, variant] = key.split("/");
		return { code: code!, facts: { ...(variant !== undefined && { variant }), ...(facts as object) } };
	};
	const refuse = (key: string, facts?: unknown) => {
		const finding = create(key, facts);
		return new StudyRefusal(finding, writeSentence(finding, [table]));
	};
	return { ...table, create, refuse };
}

/** Returns the same finding, with further ones whose sentences follow its own. */
export function withAdvice({ code, facts }: Finding, advice: readonly Finding[]): Finding {
	if (advice.length === 0) return { code, facts };
	return { code, facts: { ...facts, advice: [...(facts.advice ?? []), ...advice] } };
}

/**
 * Writes a finding's sentence from the first table that has its key. A certified finding may come from a later build, so
 * one with an unknown key or other facts is shown as JSON.
 */
export function writeSentence(finding: unknown, tables: readonly FindingTable[]): string {
	const parsed = findingSchema.safeParse(finding).data;
	if (parsed === undefined) return describeUnknown(finding);

	const { code, facts } = parsed;
	const key = (facts.variant === undefined ? code : `${code}/${facts.variant}`) as keyof Shapes;
	const table = tables.find(({ shapes }) => Object.hasOwn(shapes, key));
	const known = table && z.object(table.shapes[key]!).safeParse(facts).data;
	if (table === undefined || known === undefined) return describeUnknown(finding);

	const describe = (other: Finding) => writeSentence(other, tables);
	return [table.sentences[key]!(known as never, { describe }), ...(facts.advice ?? []).map(describe)].join(
		" ",
	);
}

function describeUnknown(finding: unknown): string {
	return `This version of Althing cannot describe the finding ${JSON.stringify(finding)}. A newer version may be able to.`;
}
