import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { isInstalled } from "../../scripts/containers/programs.ts";

const ROOT = join(import.meta.dirname, "../..");
const WORKFLOWS = globSync(".github/workflows/*.yml", { cwd: ROOT });
const read = (file: string) => readFileSync(join(ROOT, file), "utf8");

function lint(program: string, args: readonly string[], input = "") {
	const { status, stdout, stderr } = spawnSync(program, args, { cwd: ROOT, encoding: "utf8", input });
	return { status, output: stdout + stderr };
}

it.each(WORKFLOWS)("%s can only read the repository", (file) => {
	const { permissions, jobs } = parse(read(file));
	expect(permissions).toEqual({ contents: "read" });
	for (const job of Object.values(jobs)) expect(job).not.toHaveProperty("permissions");
	expect(read(file)).not.toMatch(/secrets\.|pull_request_target/);
	expect(read(file)).toContain("persist-credentials: false");
});

describe.skipIf(!["actionlint", "shellcheck"].every(isInstalled))("linters", { tags: ["package"] }, () => {
	it("accept the workflows and the scripts that they run", () => {
		const scripts = globSync([".ci/*", "scripts/*.sh", "scripts/distribution/launcher.sh"], { cwd: ROOT });
		expect(lint("actionlint", WORKFLOWS)).toEqual({ status: 0, output: "" });
		expect(lint("shellcheck", ["--external-sources", ...scripts])).toEqual({ status: 0, output: "" });
	});

	it.each([
		["fetch-depth", "fetch-dept", 'input "fetch-dept" is not defined'],
		['"$GITHUB_WORKSPACE"', "$GITHUB_WORKSPACE", "SC2086"],
	])("notice a mistake in %s", (right, wrong, complaint) => {
		const workflow = read(".github/workflows/ci.yml").replace(right, wrong);
		expect(lint("actionlint", ["-"], workflow)).toEqual({
			status: 1,
			output: expect.stringContaining(complaint),
		});
	});
});
