/** `althing.yaml`, in which a bundle declares its arguments and how a FLARE script starts. It is reviewed with the code. */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import type { JobSpec } from "../../src/techniques/training/job/jobSchema.ts";
import { flowerOf } from "../../src/techniques/training/job/loopChoice.ts";
import {
	argumentName,
	argumentText,
	MAX_ARGUMENTS,
	type ScriptArguments,
	sortedArguments,
} from "../../src/techniques/training/job/scriptArguments.ts";
import { readYaml } from "../../src/yaml/read.ts";
import type { BundleFile } from "../api/jobs/trainers.ts";
import type { FlowerApp } from "./apps.ts";

export const MANIFEST = "althing.yaml";

const declarationSchema = z.union([
	z
		.strictObject({ min: z.number(), max: z.number(), integer: z.boolean().optional() })
		.refine(({ min, max }) => min <= max, "min must not exceed max"),
	z.strictObject({ choices: z.array(z.union([z.number(), argumentText])).min(1) }),
	z.strictObject({ flag: z.literal(true) }),
]);

const manifestSchema = z.strictObject({
	arguments: z
		.record(argumentName, declarationSchema)
		.refine((all) => Object.keys(all).length <= MAX_ARGUMENTS, `declare at most ${MAX_ARGUMENTS} arguments`)
		.default({}),
	flare: z
		.strictObject({
			script: z.string().regex(/^\w[\w./-]*\.py$/, "a Python file in the folder, such as client.py"),
			model: z
				.string()
				.regex(/^[A-Za-z_][\w.]*:[A-Za-z_]\w*$/, "a module and a class, such as model:Net")
				.optional(),
		})
		.optional(),
});

export type Manifest = z.infer<typeof manifestSchema>;
type Declaration = z.infer<typeof declarationSchema>;
type Files = { readonly files: readonly BundleFile[] };

/** @throws AlthingError `trainer.bad_bundle` with the line and the key */
export function readManifest({ files }: Files): Manifest {
	const text = files.find(({ path }) => path === MANIFEST)?.text ?? "";
	return readYaml(text, manifestSchema, { file: MANIFEST, code: "trainer.bad_bundle" }).data;
}

/**
 * Checks a job's arguments against the code's declarations. Arguments steer approved code, so any other value would let a
 * submitter make it do what nobody has reviewed.
 * @throws AlthingError `trainer.bad_argument`, `trainer.bad_bundle`
 */
export function requireDeclared(bundle: Files, values: ScriptArguments | undefined): void {
	if (values === undefined) return;

	const declared = readManifest(bundle).arguments;
	for (const [name, value] of sortedArguments(values)) {
		const declaration = Object.hasOwn(declared, name) ? declared[name] : undefined;
		if (declaration === undefined) throw undeclared(name, Object.keys(declared));
		if (isAllowed(declaration, value)) continue;
		throw new AlthingError(
			"trainer.bad_argument",
			`model.arguments.${name} must be ${allowedText(declaration)}, as the code's ${MANIFEST} declares. Change the value, or the declaration, which needs a new review`,
			{ argument: name },
		);
	}
}

/**
 * Returns an error if a Flower job's signed configuration is not what its code and arguments give. It reaches the app too,
 * and would be a way around the declared ranges. Code without a manifest declares none.
 */
export function otherConfigError(
	{ files }: Files,
	spec: Pick<JobSpec, "model">,
	{ flower }: { readonly flower?: FlowerApp | undefined },
): AlthingError | undefined {
	const signed = flowerOf(spec);
	if (signed === undefined || !files.some(({ path }) => path === MANIFEST)) return undefined;
	if (isDeepStrictEqual(signed, flower?.configs)) return undefined;
	return new AlthingError(
		"trainer.bad_argument",
		`model.flower does not match the configuration that the code produces on this node with the job's arguments. Let the node fill in model.flower, and set values with model.arguments`,
	);
}

function isAllowed(declaration: Declaration, value: ScriptArguments[string]): boolean {
	if ("flag" in declaration) return typeof value === "boolean";
	if ("choices" in declaration) return declaration.choices.some((choice) => choice === value);
	const { min, max, integer = false } = declaration;
	return (
		typeof value === "number" && value >= min && value <= max && (!integer || Number.isSafeInteger(value))
	);
}

function allowedText(declaration: Declaration): string {
	if ("flag" in declaration) return "true or false";
	if ("choices" in declaration) return `one of ${declaration.choices.join(", ")}`;
	return `${declaration.integer ? "an integer" : "a number"} from ${declaration.min} to ${declaration.max}`;
}

function undeclared(name: string, names: readonly string[]): AlthingError {
	const known = names.length === 0 ? "none" : names.join(", ");
	return new AlthingError(
		"trainer.bad_argument",
		`the code does not declare the argument ${name}; its ${MANIFEST} declares ${known}. Declare it there, as in \`arguments: { ${name}: { min: 0, max: 1 } }\``,
		{ argument: name },
	);
}
