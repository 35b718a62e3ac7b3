/** The forms of job files. Each has its own keys, and therefore its own page. */
import type { Technique } from "#src/jobs/technique.ts";
import { OF_OTHERS } from "#src/techniques/training/central/technique.ts";
import { type JsonSchema, jsonSchemaOf, type KeyRow, keyRows, topLevelKey, variantsOf } from "../keys.ts";

export interface Form {
	readonly technique: Technique;
	/** What distinguishes it from the technique's other forms, such as "garbled_circuits". */
	readonly variant: string | undefined;
	/** The file name of its page. */
	readonly page: string;
	readonly rows: readonly KeyRow[];
}

/** Keys whose contents are described in another place, with the text that says where. */
const DESCRIBED_ELSEWHERE: Readonly<Record<string, string>> = {
	"data.description": "a [dataset schema](../file-keys.md#dataset-schema)",
	"data.at.*.derive": "as `data.derive`",
	"model.layers[].layers": "as `model.layers`, without `residual`",
};
const DERIVE = "data.derive";

function rowsOf(schema: JsonSchema, { alone }: Technique): KeyRow[] {
	const isRefused = (key: string) => alone && OF_OTHERS.some((refused) => refused === topLevelKey(key));
	const prefixes = [
		...Object.keys(DESCRIBED_ELSEWHERE).flatMap((key) => [`${key}.`, `${key}[]`]),
		`${DERIVE}[]`,
	];
	const values: Readonly<Record<string, string>> = {
		...DESCRIBED_ELSEWHERE,
		[DERIVE]: "mapping by name, or a list whose items also have a `name`",
	};
	return keyRows(schema)
		.filter(({ key }) => !isRefused(key) && !prefixes.some((prefix) => key.startsWith(prefix)))
		.map((row) => ({ ...row, values: values[row.key] ?? row.values }));
}

function formsOfTechnique(technique: Technique): Form[] {
	const { name, modelKinds, forms, schema } = technique;
	const variants = forms
		? Object.entries(forms).map(([variant, own]) => [variant, jsonSchemaOf(own)] as const)
		: variantsOf(jsonSchemaOf(schema));
	return variants.map(([variant = modelKinds?.at(-1), own]) => ({
		technique,
		variant,
		page: `${variant === undefined ? name : `${name}-${variant}`}.md`.replaceAll("_", "-"),
		rows: rowsOf(own, technique),
	}));
}

/** The reading order. Of two pages that share a key, the first states it. Other techniques follow by name. */
const FIRST = [
	"federated_learning",
	"differential_privacy",
	"local_training",
	"study",
	"query",
	"psi",
	"vertical_learning",
	"secure_mpc",
];

/** Returns the forms in reading order. A technique precedes its variants for some model kinds. */
export function formsOf(techniques: readonly Technique[]): Form[] {
	const rank = ({ name, modelKinds }: Technique) =>
		`${FIRST.includes(name) ? FIRST.indexOf(name) : name} ${modelKinds ?? ""}`;
	return techniques.toSorted((a, b) => (rank(a) < rank(b) ? -1 : 1)).flatMap(formsOfTechnique);
}
