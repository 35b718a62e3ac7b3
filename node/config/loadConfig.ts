/**
 * Reads node.yaml. Every problem is reported at once, each with file, line, column, key and
 * what is allowed there.
 */
import { readFile } from "node:fs/promises";
import { AlthingError } from "../../crypto/error.ts";
import { decodedText } from "../../src/data/textEncoding.ts";
import { readYaml } from "../../src/yaml/read.ts";
import { type NodeConfig, nodeConfigSchema } from "./schema.ts";

/** Reads and checks a configuration file. Throws `config.unreadable` or what {@link parseConfig} throws. */
export async function loadConfig(file: string): Promise<NodeConfig> {
	let text: string;
	try {
		text = decodedText(await readFile(file));
	} catch (cause) {
		throw new AlthingError(
			"config.unreadable",
			`Cannot read the configuration ${file}: ${cause instanceof Error ? cause.message : cause}. \`althing init\` writes one.`,
			{ file },
			{ cause },
		);
	}
	return parseConfig(text, file);
}

/**
 * Checks YAML text against the schema and fills in defaults.
 * Throws `config.invalid`, its message one line per problem, its facts `{ file, problems }`.
 */
export function parseConfig(text: string, file: string): NodeConfig {
	return readYaml(text, nodeConfigSchema, { file, code: "config.invalid" }).data;
}
