/** Checks that the compatibility tests cover the previous release. Each check throws an error that says what to do. */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { RELEASED_COMMITS } from "../../test/released/commits.ts";
import { STUDIES_FILE } from "../../test/released/studies/recording.ts";

/** Records are named after this many digits of their commit. */
const NAME_DIGITS = 8;
const FILES = [
	"surface.json",
	"examples.yaml",
	STUDIES_FILE,
	"organizations.tar.gz",
	"answers.json.gz",
	"predictions.json",
	"presentation.json.br",
];

/** Keeps the records of an older release from standing in for those of the previous one. */
export function requirePreviousRelease(root: string, commit: string, version: string): void {
	const manifest = execFileSync("git", ["show", `${commit}:package.json`], { cwd: root, encoding: "utf8" });
	const found = JSON.parse(manifest).version;
	if (found !== version)
		throw new Error(
			`Commit ${commit} has version ${found}, but the previous release is ${version}. Set PREVIOUS_RELEASE in scripts/release.ts to its commit.`,
		);
}

export function requireRecords(root: string, commit: string): void {
	const name = commit.slice(0, NAME_DIGITS);
	const missing = FILES.map((file) => `${name}/${file}`)
		.map((file) => `test/released/${file}`)
		.filter((file) => !existsSync(join(root, file)));
	if (!RELEASED_COMMITS.some((listed) => listed === name))
		missing.push("its entry in test/released/commits.ts");

	if (missing.length > 0)
		throw new Error(
			`The release ${commit} lacks these records. CONTRIBUTING.md says how to make them.\n${missing.join("\n")}`,
		);
}
