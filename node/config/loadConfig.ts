/**
 * Reads node.yaml. All problems are reported together, each with its file, line, column, key and allowed
 * values.
 */
import { readFile } from "node:fs/promises";
import { AlthingError } from "../../crypto/error.ts";
import { decodedText } from "../../src/data/textEncoding.ts";
import { readYaml } from "../../src/yaml/read.ts";
import { withNewlines } from "../../src/yaml/typing.ts";
import { splitAtInitialPolicy } from "./initialPolicy.ts";
import { type NodeConfig, nodeConfigSchema } from "./schema.ts";
import { UNWRITTEN_TECHNIQUES } from "./techniques.ts";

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
			`Cannot read the configuration ${file}: ${cause instanceof Error ? cause.message : cause}. For a new node, create one with \`althing init\`. If the node already has keys, put the file back, write a new one, or pass the correct path to \`althing start --config FILE\`.`,
			{ file },
			{ cause },
		);
	}
	return parseConfig(text, file);
}

/**
 * Validates YAML text and fills in defaults. A `policy` section may follow the one that `althing init` wrote, whose
 * techniques then apply unless it lists its own.
 * @throws AlthingError `config.invalid`, with one line per problem and the facts `{ file, problems }`
 */
export function parseConfig(text: string, file: string): NodeConfig {
	const origin = { file, code: "config.invalid" };
	const parts = splitAtInitialPolicy(withNewlines(text));
	if (parts === undefined) return readYaml(text, nodeConfigSchema, origin).data;
	// Read even if it is replaced, so that a mistake in it is reported.
	const { techniques } = readYaml(parts.initial, nodeConfigSchema.pick({ policy: true }), origin).data.policy;
	const config = readYaml(parts.rest, nodeConfigSchema, origin).data;
	if (config.policy.techniques !== UNWRITTEN_TECHNIQUES) return config;
	return { ...config, policy: { ...config.policy, techniques } };
}
