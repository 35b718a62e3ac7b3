/** A machine for `althing setup` in a temporary folder: a home, a system root, and a stand-in for systemd. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmod, chown, lstat, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { builtProgram } from "#scripts/builtPackage.ts";
import { quoteForShell } from "#src/shell.ts";
import { runCli } from "../../node/cli/cli.ts";

export const SERVICE_UID = 10001;

export const SETUP = ["setup", "--organization", "Clinic", "--generate-passphrase", "--loopback"];

/** Returns the text of a CSV file. A row depends only on its index, which starts at `first`. */
export function writeTable(count = 2000, first = 0): string {
	const rows = Array.from({ length: count }, (_, offset) => {
		const index = first + offset;
		const [age, weight] = [20 + ((index * 37) % 60), 50 + ((index * 53) % 997) / 20];
		return `${age},${weight},${age > 50 ? "yes" : "no"}\n`;
	});
	return `age,weight,ill\n${rows.join("")}`;
}

export const ALTHING = [process.execPath, builtProgram("althing.mjs")].map(quoteForShell).join(" ");

/** It logs its verbs in `calls`, and starts nothing while the file `broken` exists. */
const SYSTEMCTL = `#!/bin/sh
cd "$ALTHING_SYSTEM_ROOT"
node() { ${ALTHING} --data-dir var/lib/althing "$@" >/dev/null 2>&1; }
start() { [ -e broken ] || node start --detach --passphrase-file etc/althing/passphrase; }
[ "$1" = show ] || echo "$1" >> calls
case "$1" in
show)
  [ -e var/lib/althing/daemon.lock ] && echo ActiveState=active || echo ActiveState=failed
  [ -e enabled ] && echo UnitFileState=enabled || echo UnitFileState=disabled;;
enable) touch enabled;;
start) start;;
restart) node stop; start;;
esac
exit 0
`;

/** @param hasPackage whether to lay out what the package installs, which needs root */
export async function createMachine(hasPackage = false) {
	const root = await mkdtemp(join(tmpdir(), "althing-setup-"));
	const at = (path: string) => join(root, path);
	const write = async (path: string, text: string, mode = 0o600) => {
		await mkdir(dirname(at(path)), { recursive: true });
		await writeFile(at(path), text, { mode });
		return at(path);
	};
	await chmod(root, 0o755);
	await mkdir(at("home"), { mode: 0o700 });
	if (hasPackage) {
		await write("bin/systemctl", SYSTEMCTL, 0o755);
		await write("usr/lib/systemd/system/althing.service", "");
		for (const folder of ["run/systemd/system", "etc/althing", "var/lib/althing"])
			await mkdir(at(folder), { recursive: true });
		await chown(at("var/lib/althing"), SERVICE_UID, SERVICE_UID);
	}

	const cwd = at("home");
	const env = { HOME: cwd, ALTHING_SYSTEM_ROOT: root, PATH: `${at("bin")}:${process.env.PATH}` };
	const run = (args: readonly string[], variables: Record<string, string> = {}) =>
		runCli(args, { cwd, env: { ...env, ...variables } });
	onTestFinished(async () => {
		await run(["stop"]);
		await rm(root, { recursive: true });
	});

	return {
		at,
		env,
		write,
		run,
		read: (path: string) => readFile(at(path), "utf8"),
		/** Runs a command with `--json`, and returns its document with its exit code. */
		async json(...args: string[]) {
			const { code, stdout, stderr } = await run([...args, "--json"]);
			return { exitCode: code, stderr, ...JSON.parse(stdout) };
		},
		/** Returns the entries of a folder, at any depth, that the service's user does not own. */
		async listForeignFiles(folder: string): Promise<string[]> {
			const names = await readdir(at(folder), { recursive: true });
			const found = await Promise.all(
				names.map((name) => lstat(join(at(folder), name)).catch(() => undefined)),
			);
			return names.filter((_, index) => (found[index]?.uid ?? SERVICE_UID) !== SERVICE_UID);
		},
		/** Runs a command in a pseudo-terminal, and types each answer when its question appears. */
		async converse(
			args: readonly string[],
			dialogue: readonly (readonly [question: string, keys: string])[],
		) {
			const command = `stty cols 200 rows 50; ${ALTHING} ${args.map(quoteForShell).join(" ")}`;
			const child = spawn("script", ["-qec", command, "/dev/null"], { cwd, env: { ...env, NO_COLOR: "1" } });
			onTestFinished(() => void child.kill());
			const unasked = [...dialogue];
			let [screen, answeredAt] = ["", 0];
			child.stdout.setEncoding("utf8").on("data", (text: string) => {
				screen += text;
				const [question, keys = ""] = unasked[0] ?? [];
				if (question === undefined || !screen.includes(question, answeredAt)) return;
				unasked.shift();
				answeredAt = screen.length;
				child.stdin.write(keys);
			});
			const [code] = await once(child, "close");
			return { code, screen, unasked };
		},
	};
}
