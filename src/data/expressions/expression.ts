/** A checked expression, as plain JSON. README.md defines each operator. */
import type { YesNoColumn } from "../features/featureColumns.ts";
import type { CycleName } from "../features/timestamps.ts";

/** The type of a category. A value is an index in `values`, or -1 if it is unlisted. */
export interface CategoryType {
	readonly kind: "category";
	readonly values: readonly string[];
	/** Present if `values` name buckets, and a text matches by its bucket. */
	readonly hashed?: true | undefined;
	/** Present if the codes of unlisted values go below -1, to tell their buckets. */
	readonly codes?: true | undefined;
	/** Present if no value is ever unlisted, as with bins. */
	readonly complete?: true;
	/** Entries that an unlisted value may spell, because its own column does not list them. */
	readonly ambiguous?: readonly string[];
}

/** The type of a condition. A column may have its own words for yes and no. */
type YesNoType = Pick<YesNoColumn, "kind" | "yes" | "no">;

/** The type of a result. */
export type ValueType = { readonly kind: "number" | "date" } | YesNoType | CategoryType;

/** The type of a column. A feature column of a schema is one. A timestamp is a date, except in `hour`. */
export type ColumnType =
	ValueType | { readonly kind: "timestamp"; readonly parts?: readonly CycleName[] | undefined };

export type Operator =
	| "add"
	| "subtract"
	| "multiply"
	| "divide"
	| "remainder"
	| "power"
	| "abs"
	| "floor"
	| "sqrt"
	| "exp"
	| "ln"
	| "log10"
	| "log2"
	| "equal"
	| "less"
	| "and"
	| "or"
	| "isNull"
	| "if";

/** A node of the tree. `args` are the positions of its operands, which are earlier steps. */
export type Step =
	| { readonly op: "column"; readonly name: string }
	| { readonly op: "constant"; readonly value: number | null }
	| { readonly op: "lookup"; readonly args: readonly [number]; readonly table: readonly (number | null)[] }
	| { readonly op: Operator; readonly args: readonly number[] };

export interface Expression {
	/** The canonical text. Checking it against the same columns gives an equal expression. */
	readonly text: string;
	readonly type: ValueType;
	/** Names of the columns that the expression reads, in order of first use. */
	readonly columns: readonly string[];
	/** The tree, operands first, with equal subtrees stored once. The last step is the result. */
	readonly steps: readonly Step[];
}
