/** Althing is in no registry, so a command that installs it by name would fetch a stranger's package. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const ROOT = join(import.meta.dirname, "../..");
const TEXTS = [
	"*.md",
	"{bench,docs,examples,testnet}/**/*.md",
	"configs/**/{Dockerfile,*.{apparmor,conf,service,txt,yaml}}",
	"sdk/**/*.{ipynb,md,py,R,Rd}",
	"{bin,node,testnet,web}/**/*.{mjs,ts,tsx}",
];

const INSTALLER =
	/\b(?:(?:pip3?|pipx|uv tool|conda|mamba|apt|apt-get|dnf|yum|zypper|brew) (?:-\S+ )*install|(?:npm|pnpm|yarn|uv|poetry) (?:i|install|add|exec)|uvx|pipx run|install\.packages\()([^\n`&|;#]*)/g;
/** One of our names, with any extras and version, but not a file. */
const OUR_NAME = /^["']?althing[\w-]*(?:\[[\w,]*\])?(?:(?:[=<>~]=|@)[\w.*-]+)?["'),.]*$/;

function findFetchingCommands(text: string): string[] {
	const installs = [...text.replaceAll("\\\n", " ").matchAll(INSTALLER)]
		.filter(
			([, words = ""]) =>
				!words.includes("--no-index") && words.split(/\s+/).some((word) => OUR_NAME.test(word)),
		)
		.map(([command]) => command);
	// In a clone, npx finds the clone's own command. A text must say so before it gives one.
	const firstNpx = /^[\s\S]*?\b(npx (?:-y |--yes )?althing\b.*)/.exec(text);
	return firstNpx === null || /\b(clone|checkout)\b/.test(firstNpx[0])
		? installs
		: [...installs, firstNpx[1]!];
}

it.each([
	"pip install althing",
	"python -m pip install -U numpy 'althing-node[torch]==0.5.0'",
	"npm install -g althing",
	"npm i althing@latest",
	"sudo apt install \\\n althing",
	"uvx althing --version",
	'install.packages("althing")',
	"Run `npx althing testnet`.\nYou need no clone.",
])("detects %j", (text) => expect(findFetchingCommands(text)).toHaveLength(1));

it.each([
	"pip install ./sdk/python althing-0.5.0-py3-none-any.whl",
	"pip install --no-index --find-links release althing",
	"sudo apt install ./althing_0.5.0_amd64.deb && althing setup",
	"npm install -g ./althing-0.5.0.tgz",
	"In a clone, write `npx althing`.",
])("accepts %j", (text) => expect(findFetchingCommands(text)).toEqual([]));

it("no document, example or message gives a command that fetches a package of our name", () => {
	const files = globSync(TEXTS, { cwd: ROOT });
	const found = files
		// It repeats the user's command, and writes npx only if npx has started it.
		.filter((file) => file !== "node/cli/common/commandLine.ts")
		.flatMap((file) =>
			findFetchingCommands(readFileSync(join(ROOT, file), "utf8")).map((command) => `${file}: ${command}`),
		);

	expect(files).toContain("configs/jobs/spambase.yaml");
	expect(found).toEqual([]);
});
