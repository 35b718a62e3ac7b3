/** The manual's Ansible task. It runs where `ansible-playbook` is installed, which `.ci/install ansible` does. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { parse } from "yaml";
import { freePort } from "#node/network/freePort.ts";
import { isInstalled } from "#scripts/containers/programs.ts";
import { codeBlocks } from "#scripts/markdown.ts";
import { ALTHING, createMachine, SETUP } from "./machine.ts";

const PAGE = join(import.meta.dirname, "../../../docs/how-to/set-up-a-node.md");
const canRun = process.geteuid?.() === 0 && isInstalled("ansible-playbook");

it.skipIf(!canRun)(
	"asks to join with Ansible, and changes nothing the second time",
	{ timeout: 240_000 },
	async () => {
		const [founder, joiner] = [await createMachine(), await createMachine(true)];
		await founder.json(...SETUP);
		await founder.run(["federation", "create", "cardio", "--invite", "Hospital B"]);
		await joiner.write("etc/althing/hospital-b.ticket", await founder.read("home/hospital-b.ticket"));
		await joiner.write("etc/althing/initial-passphrase", "only for this test\n");
		await joiner.write("bin/althing", `#!/bin/sh\nexec ${ALTHING} "$@"\n`, 0o755);

		const task = codeBlocks(readFileSync(PAGE, "utf8"))
			.find(({ text }) => text.includes("ansible.builtin"))!
			.text.replaceAll("/etc/althing", joiner.at("etc/althing"))
			.replace("althing.example.org", `127.0.0.1 --listen 127.0.0.1:${await freePort()}`);
		const play = { hosts: "localhost", connection: "local", gather_facts: false, tasks: parse(task) };
		const playbook = await joiner.write("play.json", JSON.stringify([play]));
		const env = { ...joiner.env, LC_ALL: "C.UTF-8", ANSIBLE_REMOTE_TMP: joiner.at("ansible") };
		const runPlaybook = () =>
			promisify(execFile)("ansible-playbook", [playbook], { env }).then(
				({ stdout }) => stdout,
				({ stdout, stderr }) => stdout + stderr,
			);

		expect(await runPlaybook()).toMatch(/ok=1 +changed=1 .*failed=0/);
		expect(await runPlaybook()).toMatch(/ok=1 +changed=0 .*failed=0/);
		await founder.run(["federation", "approve", "Hospital B"]);
		expect(await joiner.json("setup", "--wait-for-admission", "60")).toMatchObject({ standing: "member" });
		expect(await runPlaybook()).toMatch(/ok=1 +changed=0 .*failed=0/);
	},
);
