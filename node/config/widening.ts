/** Adds techniques to the policy in node.yaml, for `althing start --allow-technique`. */
import { readFile, realpath, stat } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { isMap, isScalar, parseDocument } from "yaml";
import { AlthingError } from "../../crypto/error.ts";
import { decodedText } from "../../src/data/textEncoding.ts";
import { replaceFile } from "../store/durableFiles.ts";
import { parseConfig } from "./loadConfig.ts";
import type { NodeConfig } from "./schema.ts";

export interface Widening {
	readonly config: NodeConfig;
	/** The techniques that the policy did not allow before. */
	readonly added: string[];
	/** Replaces the file. @throws AlthingError `config.unwritable` */
	save(): Promise<void>;
}

/**
 * Prepares the change, which keeps the file's comments. Returns undefined if the policy allows the techniques already.
 * @param before the file's configuration
 * @throws AlthingError `config.invalid` for an unknown technique, `config.unwritable`
 */
export async function widenedPolicy(
	file: string,
	before: NodeConfig,
	wanted: readonly string[] = [],
): Promise<Widening | undefined> {
	const added = [...new Set(wanted).difference(new Set(before.policy.techniques))];
	if (added.length === 0) return undefined;
	const techniques = [...before.policy.techniques, ...added];
	const unwritable = (cause?: unknown) =>
		new AlthingError(
			"config.unwritable",
			`Cannot change ${file}. Add ${added.join(", ")} to policy.techniques there yourself.`,
			{ file },
			{ cause },
		);

	// A second `policy` section may follow the one that `althing init` wrote, and overrides it.
	const document = parseDocument(decodedText(await readFile(file)), { uniqueKeys: false });
	const sections = isMap(document.contents) ? document.contents.items : [];
	const policy = sections.findLast(({ key }) => isScalar(key) && key.value === "policy")?.value;
	const list = document.createNode(techniques, { flow: true });
	if (isMap(policy)) policy.set("techniques" as never, list as never);
	else document.set("policy", { techniques: list });
	const text = document.toString({ lineWidth: 0, flowCollectionPadding: false });
	const config = parseConfig(text, file);
	if (!isDeepStrictEqual(config, { ...before, policy: { ...before.policy, techniques } })) throw unwritable();

	async function replace(): Promise<void> {
		const path = await realpath(file);
		await replaceFile(path, text, (await stat(path)).mode);
	}
	return { config, added, save: () => replace().catch((cause) => Promise.reject(unwritable(cause))) };
}
