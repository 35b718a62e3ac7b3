/** `testnet --flare JOB --folder ROOT`, for a job that imports modules from above its own folder. */
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { parseOptions } from "../../testnet/options.ts";
import { buildAppCommand, readAppProject } from "../../testnet/trainer/appProject.ts";

const JOB = join(import.meta.dirname, "../daemon/projects/flare");
const ROOT = dirname(JOB);

function readProject(folder: string) {
	const { path, app } = parseOptions(["--flare", JOB, "--folder", folder, "--", "-x"]).trainer!;
	return readAppProject(path, app!);
}

it("works in the root, and takes the name and the sites from the job", async () => {
	const project = await readProject(ROOT);
	expect(project).toMatchObject({ folder: ROOT, name: "flare", nodes: 2 });
	expect(buildAppCommand(project, 0).slice(4)).toEqual([
		JOB,
		"--site-name=site-1",
		`--folder=${ROOT}`,
		"--",
		"-x",
	]);
});

it("refuses a folder without the job, and one for Flower", async () => {
	await expect(readProject(join(ROOT, "fla"))).rejects.toThrow("must contain");
	expect(() => parseOptions(["--flower", ".", "--folder", "."])).toThrow("--folder requires --flare");
});
