/** The systemd units and drop-ins in configs/. `npm run try:package` runs them under a real systemd. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { adaptUnit, UNITS } from "../../scripts/distribution/linux/units.ts";

const ROOT = join(import.meta.dirname, "../..");
const read = (path: string) => readFileSync(join(ROOT, path), "utf8");

/** Debian 11 has 247, Ubuntu 22.04 has 249, and RHEL 9 has 250 or 252. */
const OLDEST_SYSTEMD = 247;

/**
 * The version of systemd from which each directive, value or specifier works, according to its NEWS file and manual
 * pages. 230 stands for that version or an earlier one. Look up whatever you add, because systemd ignores a directive
 * that it does not know, and would run the node without that protection.
 */
const FEATURES_BY_VERSION: Readonly<Record<number, string>> = {
	230: `After= AmbientCapabilities= CapabilityBoundingSet= Description= DeviceAllow= Documentation= Environment=
		EnvironmentFile= ExecStart= ExecStartPre= Group= KillMode=mixed KillSignal= LimitCORE= LimitNOFILE=
		NoNewPrivileges=yes PrivateDevices=yes PrivateTmp=yes ProtectHome=yes Restart=on-failure RestartPreventExitStatus=
		RestartSec= RestrictAddressFamilies= StartLimitBurst= StartLimitIntervalSec= SystemCallArchitectures=native
		SystemCallErrorNumber= SystemCallFilter= TasksMax= TimeoutStopSec= UMask= User= WantedBy= Wants=`,
	231: "ReadOnlyPaths= ReadWritePaths= RestrictRealtime=yes @privileged prefix+",
	232: `PrivateUsers=yes ProtectControlGroups=yes ProtectKernelModules=yes ProtectKernelTunables=yes
		ProtectSystem=strict RemoveIPC=yes @resources`,
	233: "BindPaths= RestrictNamespaces=",
	235: "LockPersonality=yes StateDirectory= StateDirectoryMode=",
	239: "@system-service relative-command",
	240: "Type=exec",
	242: "ProtectHostname=yes RestrictSUIDSGID=yes",
	243: "OOMPolicy=continue",
	244: "ProtectKernelLogs=yes",
	245: "ProtectClock=yes",
	247: "LoadCredential= ProtectProc=invisible $CREDENTIALS_DIRECTORY",
	251: "%d",
};
const VERSIONS = new Map(
	Object.entries(FEATURES_BY_VERSION).flatMap(([version, features]) =>
		features.split(/\s+/).map((feature) => [feature, Number(version)] as const),
	),
);
/** These come from /etc/althing-relay/environment. */
const OWN_VARIABLES = ["$FEDERATION", "$HOST"];

function readSettings(unit: string): [name: string, value: string][] {
	const lines = unit.replaceAll("\\\n", " ").split("\n");
	return lines
		.filter((line) => /^[^#[]/.test(line))
		.map((line) => line.split(/=(.*)/, 2) as [string, string]);
}

/** Returns what a unit uses that is newer than {@link OLDEST_SYSTEMD}, or is not in the table. */
function findUnsupported(unit: string): string[] {
	const features = readSettings(unit).flatMap(([name, value]) => [
		// A directive that takes "yes" has taken "no" for as long.
		VERSIONS.has(`${name}=`) ? `${name}=` : `${name}=${value === "no" ? "yes" : value}`,
		...(value.replace(/\$\{(\w+)\}/g, "$$$1").match(/%.|@[\w-]+|\$\w+/g) ?? []),
		...(name.startsWith("Exec") ? listCommandFeatures(value) : []),
	]);
	return features.filter(
		(feature) => !OWN_VARIABLES.includes(feature) && (VERSIONS.get(feature) ?? Infinity) > OLDEST_SYSTEMD,
	);
}

function listCommandFeatures(command: string): string[] {
	const [, prefixes = "", start] = /^-?([^\w/]*)(.)/.exec(command)!;
	return [
		...Array.from(prefixes, (prefix) => `prefix${prefix}`),
		...(start === "/" ? [] : ["relative-command"]),
	];
}

it.each(globSync("configs/*.{service,conf}", { cwd: ROOT }))("%s works with the oldest systemd", (path) => {
	expect(readSettings(read(path)).length).toBeGreaterThan(2);
	expect(findUnsupported(read(path))).toEqual([]);
});

it.each([
	["ExecStart=/usr/bin/althing start \\\n  --passphrase-file %d/passphrase", "%d"],
	["ImportCredential=passphrase", "ImportCredential=passphrase"],
	["Type=notify-reload", "Type=notify-reload"],
	["PrivateTmp=disconnected", "PrivateTmp=disconnected"],
	["SystemCallFilter=@sandbox", "@sandbox"],
	["ExecStart=|/usr/bin/althing", "prefix|"],
])("notices %j", (line, feature) => {
	expect(findUnsupported(`[Service]\n${line}\n`)).toEqual([feature]);
});

it("names the same oldest systemd everywhere", () => {
	for (const path of ["docs/how-to/install.md", ...UNITS.map((name) => `configs/${name}`)])
		expect(read(path)).toContain(`systemd ${OLDEST_SYSTEMD} or newer`);
	expect(read("scripts/distribution/linux/hooks.sh")).toContain(`MIN_SYSTEMD=${OLDEST_SYSTEMD}\n`);
});

it.each(UNITS)("%s denies privileged calls, but does not kill a library that tries one", (name) => {
	const settings = readSettings(read(`configs/${name}`));
	expect(settings).toContainEqual(["SystemCallFilter", "~@privileged @resources"]);
	expect(settings).toContainEqual(["SystemCallErrorNumber", "EPERM"]);
});

it.each(UNITS)("the package's %s differs only in its command and its manual", (name) => {
	const npmUnit = read(`configs/${name}`);
	const [before, after] = [npmUnit, adaptUnit(npmUnit, name)].map(readSettings);
	const isKept = ([key]: [string, string]) => !["ExecStart", "Environment", "Documentation"].includes(key);
	expect(after!.filter(isKept)).toEqual(before!.filter(isKept));

	const [oldCommand, newCommand] = [before, after].map((one) => new Map(one).get("ExecStart")!);
	expect(newCommand).toBe(`/usr/bin/althing${oldCommand!.split("althing.mjs")[1]}`);
	expect(() => adaptUnit(`${npmUnit}WorkingDirectory=/opt/althing\n`, name)).toThrow("unknown place");
});
