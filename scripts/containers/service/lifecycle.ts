/** Installs, upgrades and removes the packages with the manual's commands. Each check throws on failure. */
import assert from "node:assert/strict";
import { INPUTS } from "../sentCode.ts";
import { readCommands } from "./manual.ts";
import type { Server } from "./server.ts";
import { assertConfined } from "./use.ts";

export type Format = "deb" | "rpm";

/** The same files are packaged again under this version. */
export const LATER_VERSION = "99.0.0";
const INSTALLED_FILES = [
	"/usr/bin/althing",
	"/usr/lib/althing",
	"/usr/lib/systemd/system/althing.service",
	"/usr/share/bash-completion/completions/althing",
	"/usr/share/doc/althing/manual/index.md",
	"/usr/share/man/man1/althing.1.gz",
];
/** North Clinic's model `local`, in test/released/d6ae07fd. */
const MODEL_OF_040 = "ce93abce2f9aa57f35ed741dc2f93082";

/** Returns the manual's line that installs or upgrades a package. */
export function findInstallCommand(format: Format, version: string): string {
	const [block] = readCommands("install.md", "Install a package", { VERSION: version });
	return block!.split("\n").find((line) => line.includes(`.${format}`))!;
}

export async function assertInstalledButStopped(server: Server): Promise<void> {
	await server.run(`ls ${INSTALLED_FILES.join(" ")}; althing --version`);
	assert.equal(await server.show("ActiveState"), "inactive");
	assert.equal(await server.show("UnitFileState"), "disabled");
}

/** Waits for the node, and returns its identity and models. */
async function readState(server: Server) {
	await server.waitFor("sudo althing status");
	const { models } = await server.ask("model ls");
	const { peer } = await server.ask("status");
	return { peer, models: models.map(({ job }: { job: string }) => job) as string[] };
}

/** A running node must be down from before the files change until after it. */
export async function upgradeRunningNode(server: Server, format: Format): Promise<void> {
	const before = await readState(server);
	await server.run(findInstallCommand(format, LATER_VERSION));
	assert.deepEqual(await readState(server), before);
	assert.equal(await server.show("UnitFileState"), "enabled");

	const log = await server.run("sudo journalctl --output=short-unix _PID=1 UNIT=althing.service");
	const findLastSeconds = (event: string) =>
		Number.parseFloat(log.split("\n").findLast((line) => line.includes(event)) ?? "");
	const changeSeconds = (await server.run("find /usr/lib/althing -type f -printf '%C@\\n'"))
		.split("\n")
		.map(Number);
	assert.ok(findLastSeconds(": Stopped") < Math.min(...changeSeconds), log);
	assert.ok(findLastSeconds(": Starting") > Math.max(...changeSeconds), log);
}

/** An upgrade is refused while a node runs outside the unit, and does not start a stopped one. */
export async function upgradeStoppedNode(server: Server): Promise<void> {
	const upgrade = `${findInstallCommand("deb", LATER_VERSION).split("#")[0]} --reinstall`;
	await server.run(`sudo systemctl stop althing
		export ALTHING_PASSPHRASE='only for this trial'
		althing init --organization Private
		althing start --detach`);
	assert.match(await server.runFailing(upgrade), /Process \d+ runs a node/);
	await server.run(`althing stop\n${upgrade}`);
	assert.equal(await server.show("ActiveState"), "inactive");
	assert.equal(await server.show("UnitFileState"), "enabled");
}

/** Removes the package, and for a `.deb` also purges it. */
export async function removePackage(server: Server, format: Format): Promise<void> {
	await server.run("sudo systemctl start althing");
	await server.waitFor("sudo althing status");
	const listKept = (...paths: string[]) =>
		server.run(`id althing; sudo find ${paths.join(" ")} -type f -exec sha256sum {} + | sort`);
	const secrets = await listKept("/etc/althing", "/var/lib/althing/keystore");

	const [block] = readCommands("install.md", "Remove");
	const removal = block!.split("\n").find((line) => line.includes(format === "deb" ? "apt" : "rpm"));
	assert.match(await server.run(`exec 2>&1\n${removal}`), /althing-copies was kept too/);
	assert.equal(await server.show("ActiveState"), "inactive");
	await server.run(`for file in ${INSTALLED_FILES.join(" ")}; do test ! -e $file; done`);
	assert.equal(await server.run("find /etc/systemd -type l -name 'althing*'"), "");
	assert.equal(await listKept("/etc/althing", "/var/lib/althing/keystore"), secrets);

	const data = await listKept("/etc/althing", "/var/lib/althing");
	assert.match(data, /store\/journal$/m);
	if (format === "deb") await server.run("sudo apt purge althing");
	assert.equal(await listKept("/etc/althing", "/var/lib/althing"), data);
}

/** Debian's rpm has no record of the system's packages, so it cannot check dependencies here. */
export async function provideRpm(server: Server): Promise<void> {
	const libraries = "/host/usr/lib/$(uname -m)-linux-gnu";
	await server.run(`sudo ln -s /host/usr/lib/rpm /usr/lib/rpm
		sudo install -m 0755 /dev/stdin /usr/local/bin/rpm <<END
#!/bin/sh
exec ${libraries}/ld-linux-*.so.? --library-path ${libraries} /host/usr/bin/rpm --force-debian --nodeps --noplugins "\\$@"
END`);
}

/** Installs the package where an earlier one has left its data, which must open. */
export async function reinstall(server: Server, format: Format, version: string): Promise<void> {
	const output = await server.run(`exec 2>&1\n${findInstallCommand(format, version)}`);
	assert.match(output, /run: sudo systemctl enable --now althing$/m);
	await assertInstalledButStopped(server);
	await server.run("sudo systemctl enable --now althing");
	assert.equal((await readState(server)).models.length, 1);
	await assertConfined(server);
}

/** Takes over the unit and the data directory of 0.4.0. A sleeping process stands in for that release's program. */
export async function upgradeFrom040(server: Server, version: string): Promise<void> {
	const unit = "/etc/systemd/system/althing.service";
	await server.run(`sudo mv /var/lib/althing /var/lib/althing.earlier
		tar -xzf ${INPUTS}/organizations.tar.gz north-clinic
		sudo mv north-clinic/node /var/lib/althing
		sudo chown -R althing: /var/lib/althing
		sudo install -m 0600 north-clinic/passphrase /etc/althing/passphrase
		printf '#!/bin/sh\\nexec sleep infinity\\n' | sudo install -D /dev/stdin /opt/althing/node_modules/.bin/node
		sed 's/^# ReadOnlyPaths=.*/ReadOnlyPaths=\\/srv/' ${INPUTS}/althing-0.4.0.service | sudo tee ${unit}
		sudo systemctl enable --now althing`);

	const install = findInstallCommand("deb", version);
	const pid = await server.show("MainPID");
	assert.match(await server.runFailing(`${install}\n`), new RegExp(`sudo mv ${unit} ${unit}.before-package`));
	assert.equal(await server.show("MainPID"), pid);
	await server.run("test ! -e /usr/lib/althing");

	await server.run(`sudo cp ${INPUTS}/althing-0.4.0.service ${unit}; sudo systemctl daemon-reload`);
	assert.match(await server.run(`exec 2>&1\n${install}`), /now runs this package instead of \/opt\/althing/);
	assert.ok((await readState(server)).models.includes(MODEL_OF_040));
	assert.match(await server.show("FragmentPath"), /lib\/systemd\/system\/althing.service$/);
	assert.equal(await server.show("UnitFileState"), "enabled");
	await server.run(`cmp ${INPUTS}/althing-0.4.0.service ${unit}.before-package`);
	await assertConfined(server);
}
