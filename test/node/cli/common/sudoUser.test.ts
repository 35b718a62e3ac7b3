/** What changes for a user who addresses the system service through sudo. */
import { chownSync, lstatSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { formatCorrectedCommand } from "#node/cli/common/commandLine.ts";
import { createOutput } from "#node/cli/common/output.ts";
import {
	makeOutputFolder,
	writeInPlace,
	writeOutput,
	writePrivate,
	writeWhole,
} from "#node/cli/common/outputFiles.ts";
import { HOW_TO_USE_SERVICE } from "#node/cli/common/service.ts";
import { createSession } from "#node/cli/common/session.ts";

const [UID, GID] = [20001, 20002];
const [USER, ROOT] = [`${UID}:${GID}`, "0:0"];

describe.skipIf(process.geteuid?.() !== 0)("a command under sudo", () => {
	let root = "";
	const at = (path: string) => join(root, path);
	const listOwners = (...paths: string[]) =>
		paths.map((path) => lstatSync(at(path))).map(({ uid, gid }) => `${uid}:${gid}`);
	const address = (directory: string) =>
		createSession({ dataDir: at(directory) }, createOutput(false, process));

	beforeEach(() => {
		root = mkdtempSync(join(tmpdir(), "althing-sudo-"));
		for (const folder of ["home", "other", "run/systemd/system", "etc/systemd/system", "etc/althing"])
			mkdirSync(at(folder), { recursive: true });
		for (const file of ["etc/systemd/system/althing.service", "etc/althing/passphrase"])
			writeFileSync(at(file), "");
		chownSync(at("home"), UID, GID);
		const variables = { ALTHING_SYSTEM_ROOT: root, HOME: at("home"), SUDO_UID: UID, SUDO_GID: GID };
		for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, String(value));
		address("var/lib/althing");
	});

	afterEach(() => {
		address("other");
		vi.unstubAllEnvs();
		vi.restoreAllMocks();
		rmSync(root, { recursive: true });
	});

	it("gives new outputs to the user", async () => {
		await makeOutputFolder(at("home/a/b"));
		await writeWhole(at("home/a/b/model"), "x");
		await writeOutput(at("home/report"), "eA==", true);
		expect(listOwners("home/a", "home/a/b", "home/a/b/model", "home/report")).toEqual(Array(4).fill(USER));
		expect(lstatSync(at("home/report")).mode & 0o777).toBe(0o600);
	});

	it("gives away nothing that is private, that existed, or that is outside the user's folders", async () => {
		await writePrivate(at("home/secret"), "x");
		await makeOutputFolder(at("other/a"));
		symlinkSync(at("other"), at("home/folder"));
		await writeWhole(at("home/folder/b"), "x");
		symlinkSync(at("other/c"), at("home/link"));
		await writeInPlace(at("home/link"), "x");
		writeFileSync(at("home/old"), "");
		await writeInPlace(at("home/old"), "x");
		expect(listOwners("home/secret", "other/a", "other/b", "other/c", "home/old")).toEqual(
			Array(5).fill(ROOT),
		);
	});

	it("changes nothing for another node", async () => {
		expect(formatCorrectedCommand(["status"])).toMatch(/^sudo .*althing status$/);
		address("other");
		await writeWhole(at("home/model"), "x");
		expect(listOwners("home/model")).toEqual([ROOT]);
		expect(formatCorrectedCommand(["status"])).not.toContain("sudo");
	});

	it("tells a user who has left out sudo only to add it", async () => {
		vi.spyOn(process as { geteuid(): number }, "geteuid").mockReturnValue(UID);
		await expect(address("home/.althing").client()).rejects.toMatchObject({
			code: "rpc.not_running",
			message: HOW_TO_USE_SERVICE,
		});
	});
});
