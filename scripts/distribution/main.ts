/**
 * Builds every installable form of Althing into release/, with SBOMs, license notices and SHA256SUMS. It publishes
 * nothing. `--fast` compresses less, and `--from` takes an npm tarball instead of packing the sources.
 *
 * Usage: `npm run package -- [--form NAME,...] [--arch NAME,...] [--fast] [--from NPM_TARBALL]`.
 */
import { readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { writeChecksums } from "../releases/checksums.ts";
import { useInstalledPrograms } from "../suite/programs.ts";
import { buildForms, EVERYTHING, findMissingTools } from "./buildForms.ts";

const OUTPUT = join(import.meta.dirname, "../../release");

/** Reads an option's list of names. Without the option, all are selected. */
function select<Name extends string>(
	option: string,
	lists: string[] | undefined,
	all: readonly Name[],
): Name[] {
	const names = lists?.flatMap((list) => list.split(",")) ?? all;
	const unknown = names.find((name) => !all.includes(name as Name));
	if (unknown !== undefined) throw new Error(`--${option} takes ${all.join(", ")}, not "${unknown}".`);
	return all.filter((name) => names.includes(name));
}

try {
	const { values } = parseArgs({
		options: {
			form: { type: "string", multiple: true },
			arch: { type: "string", multiple: true },
			fast: { type: "boolean", default: false },
			from: { type: "string" },
		},
	});
	const forms = select("form", values.form, EVERYTHING.forms);
	const architectures = select("arch", values.arch, EVERYTHING.architectures);
	const tarball = values.from === undefined ? undefined : resolve(process.env.INIT_CWD ?? ".", values.from);

	useInstalledPrograms();
	const missing = findMissingTools(forms);
	if (missing.length > 0)
		throw new Error([...missing, "You can also select fewer forms with --form."].join("\n"));

	await buildForms(OUTPUT, { forms, architectures, fast: values.fast, tarball }, console.log);
	writeChecksums(OUTPUT);
	console.log(`These files are in ${OUTPUT}. Nothing was published.`);
	for (const name of readdirSync(OUTPUT).sort())
		console.log(`${(statSync(join(OUTPUT, name)).size / 1e6).toFixed(1).padStart(7)} MB  ${name}`);
} catch (error) {
	console.error((error as Error).message);
	process.exitCode = 1;
}
