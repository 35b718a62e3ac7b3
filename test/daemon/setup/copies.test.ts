/** The copies of files that the system service cannot read. */

import { existsSync } from "node:fs";
import { lchown, readFile, rm, symlink } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import { SOCKET_NAME } from "#node/api/paths.ts";
import { createMachine, SERVICE_UID, SETUP, writeTable } from "./machine.ts";

describe.skipIf(process.geteuid?.() !== 0)("the service's copies", { timeout: 240_000 }, () => {
	it("follow their originals, and last only as long as their datasets", async () => {
		const machine = await createMachine(true);
		await machine.json(...SETUP);
		const locateCopy = (name: string) => machine.at(`var/lib/althing-copies${machine.at(`home/${name}`)}`);
		const copy = locateCopy("patients.csv");
		const train = (label: string) =>
			machine.json("train", "patients.csv", "--label", label, "--epsilon", "1");

		await machine.write("home/patients.csv", writeTable(6000));
		expect(await train("misspelled")).toMatchObject({ code: "train.no_column" });
		expect(existsSync(copy)).toBe(false);
		expect(await train("ill")).toMatchObject({ exitCode: 0, dataset: "patients" });

		await machine.write("home/patients.csv", writeTable(6500));
		expect((await machine.json("data", "ls")).stderr).toContain("patients.csv has changed");
		const again = await machine.json("train", "--again", "patients");
		expect(again, JSON.stringify(again)).toMatchObject({ exitCode: 0 });
		expect(await readFile(copy, "utf8")).toBe(writeTable(6500));

		const add = (name: string, path: string) =>
			machine.json("data", "add", name, path, "--schema", "patients");
		expect(await add("twin", "patients.csv")).toMatchObject({ exitCode: 0 });
		expect((await machine.json("data", "rm", "twin")).stderr).toContain("because dataset patients uses it");

		// A client of the socket has no part in the copies, just like the dashboard.
		await machine.write("home/other.csv", writeTable(300, 20_000).replaceAll(".", ".0"));
		expect(await add("other", "other.csv")).toMatchObject({ exitCode: 0 });
		const socket = ["--socket", machine.at(`var/lib/althing/${SOCKET_NAME}`)];
		expect(await machine.json(...socket, "data", "rm", "other")).toMatchObject({ exitCode: 0 });
		expect(await readFile(locateCopy("other.csv"), "utf8")).toBe("");
		expect((await machine.json("data", "ls")).stderr).not.toContain("has changed");
		expect(existsSync(locateCopy("other.csv"))).toBe(false);

		// The service's user must not get root's files through a link.
		await symlink(machine.at("etc/althing/passphrase"), machine.at("var/lib/althing/planted.csv"));
		await lchown(machine.at("var/lib/althing/planted.csv"), SERVICE_UID, SERVICE_UID);
		expect(await add("planted", machine.at("var/lib/althing/planted.csv"))).toMatchObject({
			code: "usage.hidden_from_service",
		});

		await machine.write("home/later.csv", writeTable(500, 7000));
		const extended = await machine.json("data", "extend", "patients", "later.csv");
		expect(extended, JSON.stringify(extended)).toMatchObject({ exitCode: 0 });
		expect([copy, locateCopy("later.csv")].map(existsSync)).toEqual([true, true]);

		await rm(machine.at("home/later.csv"));
		expect((await machine.json("data", "ls")).stderr).toContain("later.csv no longer exists");
		const hold = `run/althing-copies/${process.pid}`;
		await machine.write(hold, `${copy}\0`);
		expect(await machine.json(...socket, "compliance", "erase", "patients")).toMatchObject({
			code: "compliance.copy_remains",
		});
		await rm(machine.at(hold));
		const erased = await machine.json("compliance", "erase", "patients");
		expect(erased).toMatchObject({ exitCode: 0 });
		expect([copy, locateCopy("later.csv")].map(existsSync)).toEqual([false, false]);
		expect(existsSync(machine.at("home/patients.csv"))).toBe(true);
	});
});
