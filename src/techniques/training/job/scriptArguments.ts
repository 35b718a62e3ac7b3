/** `model.arguments`: the values that a job passes to the script that it brings. */
import { z } from "zod";

export const MAX_ARGUMENTS = 64;

export const argumentName = z
	.string()
	.regex(/^[A-Za-z][\w.-]{0,63}$/, "1 to 64 letters, digits and _ . -, starting with a letter");
/** Reviewers read it in one line, and a Flower app gets it between quotes. */
export const argumentText = z
	.string()
	.regex(/^[\w.,:/+@=-]{1,256}$/, "1 to 256 letters, digits and _ . , : / + @ = -");

export const argumentsSchema = z
	.record(argumentName, z.union([z.number(), z.boolean(), argumentText]))
	.refine((values) => Object.keys(values).length <= MAX_ARGUMENTS, `pass at most ${MAX_ARGUMENTS} arguments`)
	.optional()
	.describe(
		"Command-line arguments for code that is sent with the job, such as `{lr: 0.01}` for `--lr=0.01`. The code declares their names and ranges in `althing.yaml`, so new values need no new review of the code.",
	);

export type ScriptArguments = NonNullable<z.infer<typeof argumentsSchema>>;

/** Returns the arguments by name, since a signed mapping has no order. */
export function sortedArguments(values: ScriptArguments = {}): [string, ScriptArguments[string]][] {
	return Object.entries(values).sort(([one], [other]) => (one < other ? -1 : 1));
}

/** Returns arguments as a script's options: `--lr=0.01`, and `--augment` for a flag that is true. */
export function commandLineOptions(values: ScriptArguments | undefined): string[] {
	return sortedArguments(values).flatMap(([name, value]) => {
		if (typeof value === "boolean") return value ? [`--${name}`] : [];
		return [`--${name}=${value}`];
	});
}

/** Writes arguments for people, as `epochs=2 lr=0.01`. */
export function argumentsText(values: ScriptArguments | undefined): string {
	return sortedArguments(values)
		.map(([name, value]) => `${name}=${value}`)
		.join(" ");
}
