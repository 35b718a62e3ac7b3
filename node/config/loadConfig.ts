/**
 * Reads node.yaml. All problems are reported together, each with its file, line, column, key and allowed
 * values.
 */
import { readFile } from "node:fs/promises";
import { AlthingError } from "../../crypto/error.ts";
import { decodedText } from "../../src/data/textEncoding.ts";
import { readYaml } from "../../src/yaml/read.ts";
import { type NodeConfig, nodeConfigSchema } from "./schema.ts";

/**
 * Reads and validates a configuration file.
 * @throws AlthingError `config.unreadable`, and the errors of {@link parseConfig}
 */
export async function loadConfig(file: string): Promise<NodeConfig> {
	let text: string;
	try {
		text = decodedText(await readFile(file));
	} catch (cause) {
		throw new AlthingError(
			"config.unreadable",
			`Cannot read the configuration ${file}: ${cause instanceof Error ? cause.message : cause}. Create one with \`althing init\`.`,
			{ file },
			{ cause },
		);
	}
	return parseConfig(text, file);
}

/**
 * Validates YAML text and fills in defaults.
 * @throws AlthingError `config.invalid`, with one line per problem and the facts `{ file, problems }`
 */
export function parseConfig(text: string, file: string): NodeConfig {
	return readYaml(text, nodeConfigSchema, { file, code: "config.invalid" }).data;
}
