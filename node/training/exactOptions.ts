/** Checks the choice between a private training and one without noise. */
import { AlthingError } from "../../crypto/error.ts";

/** The options that only a private training has, with their flags. */
const PRIVATE_OPTIONS = {
	delta: "--delta",
	rowsPerPerson: "--rows-per-person",
	sitesPerPerson: "--sites-per-person",
} as const;
/** The options that choose or tune a model. */
const MODEL_OPTIONS = { model: "--model", hidden: "--hidden", rounds: "--rounds" } as const;

type PrivacyOptions = {
	readonly epsilon?: number | undefined;
	readonly exact?: boolean | undefined;
	readonly format?: string | undefined;
} & { readonly [Key in keyof typeof PRIVATE_OPTIONS | keyof typeof MODEL_OPTIONS]?: unknown };

/**
 * Requires exactly one of `epsilon` and `exact`, and refuses the options that have no effect with `exact`.
 * @throws AlthingError `usage.invalid`
 */
export function requirePrivacyChoice(options: PrivacyOptions): void {
	const { epsilon, exact = false, format = "onnx" } = options;
	if (exact === (epsilon !== undefined))
		throw misuse(
			`Give ${exact ? "only " : ""}one of --epsilon, to train with differential privacy, and --exact, to train without noise.`,
		);
	if (!exact) return;

	const findGiven = (flags: Readonly<Record<string, string>>) =>
		Object.entries(flags).find(([key]) => Reflect.get(options, key) !== undefined)?.[1];
	const privateFlag = findGiven(PRIVATE_OPTIONS);
	if (privateFlag !== undefined)
		throw misuse(`${privateFlag} is a setting of differential privacy, so it cannot be used with --exact.`);
	const modelFlag = findGiven(MODEL_OPTIONS);
	if (modelFlag !== undefined)
		throw misuse(
			`${modelFlag} cannot be used with --exact, which chooses the model and its number of rounds. To train another model without noise, submit a job file that names it.`,
		);
	if (format !== "onnx")
		throw misuse(`A model that is trained with --exact is exported as ONNX. Leave out --format ${format}.`);
}

function misuse(message: string): AlthingError {
	return new AlthingError("usage.invalid", message);
}
