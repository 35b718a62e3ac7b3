/** Writes the wheel's METADATA (https://packaging.python.org/specifications/core-metadata/) from the SDK's project file. */

const DESCRIPTION = `Althing is a peer-to-peer federated learning node. This wheel installs the \`althing\` command and the Python SDK \`althing_node\`. The command also needs the wheel \`althing_runtime\`, which contains Node.js. Neither needs a network.

The manual is installed in \`althing_runtime/docs\`. Althing is licensed under Apache-2.0. The bundled runtime and libraries keep their own licenses, which THIRD-PARTY-NOTICES.txt gives.
`;

/**
 * The wheel requires no other package, so that pip installs it without an index. The SDK's own requirements become
 * the extra `numpy`, and are part of every other extra.
 *
 * @param project the text of the SDK's pyproject.toml
 * @param version as PEP 440 writes it
 * @param licenseFiles paths in the folder `licenses`
 */
export function formatMetadata(project: string, version: string, licenseFiles: readonly string[]): string {
	const settings = readTable(project, "project");
	const required: string[] = settings.dependencies;
	const extras: Record<string, string[]> = {
		numpy: [],
		...readTable(project, "project.optional-dependencies"),
	};
	const fields = [
		"Metadata-Version: 2.4",
		"Name: althing",
		`Version: ${version}`,
		"Summary: A federated learning node: the althing command and its Python SDK",
		"License: Apache-2.0, with bundled components under their own licenses",
		...licenseFiles.map((path) => `License-File: ${path}`),
		`Requires-Python: ${settings["requires-python"]}`,
		...Object.entries(extras).flatMap(([extra, packages]) => [
			`Provides-Extra: ${extra}`,
			...[...required, ...packages].map(
				(requirement) => `Requires-Dist: ${requirement}; extra == "${extra}"`,
			),
		]),
		"Description-Content-Type: text/markdown",
	];
	return `${fields.join("\n")}\n\n${DESCRIPTION}`;
}

/** Returns the METADATA of the wheel that contains only Node.js. The parameters are those of {@link formatMetadata}. */
export function formatRuntimeMetadata(version: string, licenseFiles: readonly string[]): string {
	const fields = [
		"Metadata-Version: 2.4",
		"Name: althing-runtime",
		`Version: ${version}`,
		"Summary: The Node.js that runs the althing command",
		"License: MIT, with bundled components under their own licenses",
		...licenseFiles.map((path) => `License-File: ${path}`),
	];
	return `${fields.join("\n")}\n`;
}

/**
 * Reads a TOML table whose values are each one line of JSON, which a comment may follow.
 * @throws Error for any other line, which would otherwise be missing from the wheel
 */
function readTable(project: string, name: string) {
	const table = project.split(/^(?=\[)/m).find((part) => part.startsWith(`[${name}]\n`));
	if (table === undefined) throw new Error(`The SDK's pyproject.toml has no table [${name}].`);
	const lines = table.split("\n").slice(1);
	const entries = lines
		.filter((line) => line !== "" && !line.startsWith("#"))
		.map((line) => {
			const [, key = "", value = ""] = /^([\w-]+) = (.*?)(?: # [^"]*)?$/.exec(line) ?? [];
			try {
				return [key, JSON.parse(value)];
			} catch {
				throw new Error(`In the SDK's pyproject.toml, write each value on one line, as in JSON: ${line}`);
			}
		});
	return Object.fromEntries(entries);
}
