/** Tells why an isolated Python did not start, from what it printed and from the restrictions on the node's process. */

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import type { BundlesConfig } from "../../config/bundles.ts";
import { locateShipped } from "../../installation.ts";
import type { Advice } from "./obstacle.ts";
import { runTool } from "./tools.ts";

const GUIDE = "docs/how-to/run-sent-code.md";
/** The first version with `--disable-userns`. */
const OLDEST_BUBBLEWRAP = { major: 0, minor: 8 };
/** A folder that is always empty, so a mount on it hides nothing. */
const EMPTY_IN_PROC = "/proc/sys/fs/binfmt_misc";

/** What decides whether the node's process can use bubblewrap. */
export interface Surroundings {
	/** The output of `bwrap --version`, if it is installed. */
	readonly bubblewrap: string | undefined;
	readonly hasUserNamespaces: boolean;
	/** Whether AppArmor denies capabilities in user namespaces to programs without a profile. */
	readonly hasAppArmorRule: boolean;
	readonly hasSeccompFilter: boolean;
	/** Linux mounts no new /proc for a process from which parts of the old one are hidden. */
	readonly hasMaskedProc: boolean;
	readonly startedBy: "systemd" | "container" | undefined;
}

export async function readSurroundings(config: BundlesConfig): Promise<Surroundings> {
	const read = async (path: string) => (await readFile(`/proc/${path}`, "utf8").catch(() => "")).trim();
	const version = await runTool(config, ["bwrap", "--version"]);
	const switches = await Promise.all(
		["sys/user/max_user_namespaces", "sys/kernel/unprivileged_userns_clone"].map(read),
	);
	const mountPoints = (await read("self/mountinfo")).split("\n").map((line) => line.split(" ")[4] ?? "");
	return {
		bubblewrap: version.hasFailed ? undefined : version.output,
		hasUserNamespaces: existsSync("/proc/self/ns/user") && !switches.includes("0"),
		hasAppArmorRule: (await read("sys/kernel/apparmor_restrict_unprivileged_userns")) === "1",
		hasSeccompFilter: /^Seccomp:\s*2$/m.test(await read("self/status")),
		hasMaskedProc: mountPoints.some((path) => path.startsWith("/proc/") && path !== EMPTY_IN_PROC),
		startedBy: starter(),
	};
}

function starter(): Surroundings["startedBy"] {
	const { INVOCATION_ID, KUBERNETES_SERVICE_HOST } = process.env;
	if (INVOCATION_ID !== undefined) return "systemd";
	const isContained = ["/.dockerenv", "/run/.containerenv"].some((path) => existsSync(path));
	return isContained || KUBERNETES_SERVICE_HOST !== undefined ? "container" : undefined;
}

/** Returns what is wrong with Python, if the output shows that the isolation itself has started. */
export function pythonAdvice(output: string): Advice | undefined {
	const missing = /No module named '?(althing_node|numpy)/.exec(output)?.[1];
	if (missing !== undefined)
		return {
			what: `Python's environment lacks ${missing === "numpy" ? "numpy" : "althing-node"}`,
			remedy: `install ${locateShipped("sdk/python")} with the Python in bundles.python. An editable installation or one with --user is not visible to the code`,
		};
	if (/^\S*env: .*(No such file or directory|Permission denied)$/m.test(output))
		return {
			what: "Python is missing inside the sandbox",
			remedy:
				"set bundles.python to the Python executable in the environment's bin folder, not to a script that starts it, such as pyenv's shim",
		};
	if (/^Traceback|^Fatal Python error|error while loading shared libraries/m.test(output))
		return {
			what: "Python fails inside the sandbox",
			remedy: "if Python reads paths outside /usr and its own environment, add them to bundles.readOnly",
		};
	return undefined;
}

/** Returns why bubblewrap has failed with this output. */
export function bubblewrapAdvice(output: string, around: Surroundings): Advice {
	return (
		installationAdvice(output, around) ??
		kernelAdvice(output, around) ??
		confinementAdvice(output, around) ?? {
			what: "bubblewrap does not start",
			remedy: `see ${GUIDE} for what it needs, or set bundles.container in node.yaml`,
		}
	);
}

function installationAdvice(output: string, { bubblewrap }: Surroundings): Advice | undefined {
	const remedy = `install bubblewrap ${OLDEST_BUBBLEWRAP.major}.${OLDEST_BUBBLEWRAP.minor} or later in the node's PATH, or set bundles.container in node.yaml`;
	if (bubblewrap === undefined) return { what: "bubblewrap is not installed", remedy };

	const [major = 0, minor = 0] = bubblewrap.match(/\d+/g)?.map(Number) ?? [];
	if ((major - OLDEST_BUBBLEWRAP.major || minor - OLDEST_BUBBLEWRAP.minor) < 0)
		return { what: "bubblewrap is too old", remedy };
	if (/^bash: ended with ENOENT|(choom|nice|prlimit|setpriv)\W*: (not found|No such file)/.test(output))
		return {
			what: "a program that starts bubblewrap is missing",
			remedy: "install Bash, coreutils and util-linux",
		};
	return undefined;
}

function kernelAdvice(output: string, around: Surroundings): Advice | undefined {
	if (!around.hasUserNamespaces)
		return {
			what: "user namespaces are turned off",
			remedy:
				"in /etc/sysctl.d, set user.max_user_namespaces=15000 and, if the kernel has it, kernel.unprivileged_userns_clone=1. Then run `sysctl --system`",
		};
	// Under the rule, a namespace is created, and the first use of a capability in it fails.
	if (around.hasAppArmorRule && /setting up uid map|RTM_NEWADDR/.test(output))
		return {
			what: "AppArmor restricts user namespaces",
			remedy: `copy ${locateShipped("configs/althing-bwrap.apparmor")} to /etc/apparmor.d/althing-bwrap, and load it with \`apparmor_parser -r\``,
		};
	return undefined;
}

function confinementAdvice(output: string, around: Surroundings): Advice | undefined {
	const isDenied =
		/No permissions? to creat|Operation not permitted|Permission denied|not implemented|set hostname|SIGSYS|Bad system call/.test(
			output,
		);
	// With a masked /proc, the mount is denied too, so the filter is only to blame for an earlier failure.
	const isFiltered = around.hasSeccompFilter && isDenied && !/mount proc/.test(output);
	if (!isFiltered && !around.hasMaskedProc) return undefined;

	if (around.startedBy === "systemd")
		return {
			what: "the node's systemd unit forbids what bubblewrap needs",
			remedy: `copy ${locateShipped("configs/althing-sent-code.conf")} to /etc/systemd/system/althing.service.d/, then run \`systemctl daemon-reload\` and restart the node`,
		};
	const causes = [
		...(isFiltered ? ["has a seccomp or AppArmor profile that denies what bubblewrap needs"] : []),
		...(around.hasMaskedProc ? ["masks parts of /proc"] : []),
	];
	return {
		what: `the node's container ${causes.join(", and ")}`,
		remedy: `start it with the options in ${GUIDE}, or on Kubernetes with ${locateShipped("configs/sent-code/values.yaml")}`,
	};
}
