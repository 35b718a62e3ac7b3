/** How the manual is prepared for the docs site. `.ci/run` builds the site itself. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { stage } from "../../scripts/site/stage.ts";

/** Stages a project with one page, and returns a function that reads the staged files. */
function staged(page: string): (file: string) => string {
	const root = mkdtempSync(join(tmpdir(), "althing-site-"));
	onTestFinished(() => rmSync(root, { recursive: true }));
	const files = {
		"docs/how-to/page.md": page,
		"SECURITY.md": "# Security\n\n## Threat model\n\n[Page](docs/how-to/page.md)\n",
		"CHANGELOG.md": "# Changelog\n",
		"configs/jobs/a.yaml": "name: a\n",
		"src/index.ts": "",
	};
	for (const [file, text] of Object.entries(files)) {
		mkdirSync(dirname(join(root, file)), { recursive: true });
		writeFileSync(join(root, file), text);
	}
	stage(root, join(root, "site"));
	return (file) => readFileSync(join(root, "site", file), "utf8");
}

it("makes pages of the security policy and of linked configuration files", () => {
	const read = staged("[a](../../SECURITY.md#threat-model) [b](../../configs/jobs) `[c](code)`");
	expect(read("how-to/page.md")).toBe("[a](/security.md#threat-model) [b](/configs/jobs.md) `[c](code)`");
	expect(read("security.md")).toContain("[Page](/how-to/page.md)");
	expect(read("configs/jobs.md")).toContain("[a.yaml](/configs/jobs/a-yaml.md)");
	expect(read("configs/jobs/a-yaml.md")).toContain("yaml\nname: a\n");
});

it.each([
	["missing.md", "is a dead link"],
	["../../SECURITY.md#missing", "is a dead link"],
	["../../src/index.ts", "is not part of the manual"],
])("refuses a link to %s", (link, problem) => {
	expect(() => staged(`[a](${link})`)).toThrow(`${link} ${problem}`);
});
