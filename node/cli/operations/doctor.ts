/** `althing doctor`: runs the offline checks, then the running node's own checks. */
import { stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import type { AdvisoryView } from "../../api/operations/advisories.ts";
import type { DoctorReport } from "../../api/operations/node.ts";
import type { ReachReport } from "../../api/operations/reach.ts";
import { CONFIG_FILE, checkSocketPath, SOCKET_NAME } from "../../api/paths.ts";
import type { NodeConfig } from "../../config/schema.ts";
import { KEYSTORE_FILE } from "../../keystore/keystore.ts";
import { refuseOpenToOthers } from "../../keystore/permissions.ts";
import { hasRunBefore } from "../../lifecycle/dataDirectory.ts";
import { asOwnerOf } from "../../lifecycle/directoryOwner.ts";
import { loadOwnersConfig } from "../../lifecycle/ownersConfig.ts";
import { routeChecks } from "../../monitoring/reach/checks.ts";
import { certificateChecks, proxyChecks } from "../../outbound/checks.ts";
import { Connector } from "../../outbound/connector.ts";
import { openServerCertificate } from "../../outbound/serverCertificate.ts";
import { measureDisk } from "../../store/freeSpace.ts";
import type { Session } from "../common/session.ts";
import { bytesText } from "../common/text.ts";
import { checkAdvisories } from "./advisories.ts";
import { checkHttpPorts, checkServicePorts } from "./listenerChecks.ts";
import { testReach } from "./reach.ts";
import { checkWaits } from "./waits.ts";

type Check = DoctorReport["checks"][number];

/** With less free space than this, checkpoints of a large model soon fill the disk. */
const LOW_DISK_BYTES = 1024 ** 3;
/** With less free space than this, the next start may fail. */
const MIN_DISK_BYTES = LOW_DISK_BYTES / 16;

export async function examine(
	session: Session,
): Promise<DoctorReport & { advisories?: AdvisoryView[]; reach?: ReachReport }> {
	const { dataDirectory } = session;
	const checks: Check[] = [
		{ name: "runtime", state: "ok", detail: `Node.js ${process.versions.node}` },
		await secretPath("data directory", dataDirectory),
		await secretPath("keys", join(dataDirectory, KEYSTORE_FILE)),
		await configuration(dataDirectory),
		...(await checkServicePorts(dataDirectory)),
		await disk(dataDirectory),
	];
	// The test comes first, so that the node's checks of its links are current.
	const { checks: routes, ...tested } = await testConnections(session);
	const told = await online(session);
	const isRunning = told[0]?.state === "ok";
	// Prefer the node's version of a check, which has more detail.
	const isUntold = ({ name }: Check) => !told.some((check) => check.name === name);
	const own = [...checks.filter(isUntold), ...told, ...(isRunning ? routes.filter(isUntold) : [])];
	const { check: advised, ...found } = isRunning ? await checkAdvisories(session) : { check: undefined };
	const all = [...own, ...(advised ? [advised] : await startable(dataDirectory))];
	return { healthy: all.every((check) => check.state !== "failed"), checks: all, ...found, ...tested };
}

async function testConnections(session: Session): Promise<{ checks: Check[]; reach?: ReachReport }> {
	try {
		const reach = await testReach(await session.client());
		return { checks: routeChecks(reach), reach };
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		const name = "routes";
		if (error.code === "rpc.forbidden")
			return {
				checks: [{ name, state: "ok", detail: "not tested, because only an administrator may do so" }],
			};
		return { checks: [{ name, state: "warning", detail: `not tested: ${error.message}` }] };
	}
}

async function secretPath(name: string, path: string): Promise<Check> {
	try {
		await stat(path);
		await refuseOpenToOthers(path);
		return { name, state: "ok", detail: path };
	} catch (error) {
		if (error instanceof AlthingError) return { name, state: "failed", detail: error.message };
		return { name, state: "failed", detail: `${path} does not exist.`, remedy: "Run althing init." };
	}
}

async function configuration(dataDirectory: string): Promise<Check> {
	try {
		await loadOwnersConfig(dataDirectory);
		return { name: "configuration", state: "ok", detail: join(dataDirectory, CONFIG_FILE) };
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		return { name: "configuration", state: "failed", detail: error.message };
	}
}

async function disk(directory: string): Promise<Check> {
	try {
		const { freeBytes } = await measureDisk(directory);
		const detail = `${bytesText(freeBytes)} free`;
		if (freeBytes >= LOW_DISK_BYTES) return { name: "disk", state: "ok", detail };
		const state = freeBytes < MIN_DISK_BYTES ? "failed" : "warning";
		return {
			name: "disk",
			state,
			detail,
			remedy: "Free up disk space. Checkpoints and the journal grow over time.",
		};
	} catch {
		return { name: "disk", state: "warning", detail: `Cannot determine the free space in ${directory}.` };
	}
}

/** Checks for problems that would keep an initialized node from starting. */
async function startable(dataDirectory: string): Promise<Check[]> {
	const config = await loadOwnersConfig(dataDirectory).catch(() => undefined);
	if (config === undefined) return [];
	const { network, rpc } = config;
	const checks: Check[] = [];
	const attempt = async (name: string, detail: string, look: () => unknown): Promise<void> => {
		try {
			await look();
			checks.push({ name, state: "ok", detail });
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			checks.push({ name, state: "failed", detail: error.message });
		}
	};
	const socket =
		rpc.socket === undefined ? join(dataDirectory, SOCKET_NAME) : resolve(dataDirectory, rpc.socket);
	await attempt("admin socket", socket, () => checkSocketPath(socket));
	const listen = [...network.listen, ...network.webSocket.listen];
	await attempt("peer-to-peer port", `free: ${listen.join(", ")}`, async () => {
		const { requireListenable } = await import("../../network/libp2p/discovery/addresses.ts");
		await requireListenable(listen);
	});
	checks.push(...(await checkHttpPorts(config)));
	if (config.bundles !== undefined)
		checks.push({
			name: "sent code",
			state: "warning",
			detail:
				"not tested, because the restrictions of the systemd unit or container apply only to the running node",
			remedy: "Start the node, and run althing doctor again.",
		});

	// The directory's owner has chosen the certificates and credentials that these read.
	const connected = await asOwnerOf(dataDirectory, async (own) =>
		(await connections(own, config)).map((check) => ({
			...check,
			detail: check.detail.replaceAll(own, () => dataDirectory),
		})),
	);
	return [...checks, ...connected];
}

/** The proxy is that of this shell, which a service may not share. */
async function connections(dataDirectory: string, { network, outbound }: NodeConfig): Promise<Check[]> {
	const failed = (name: string) => (error: unknown) => {
		if (!(error instanceof AlthingError)) throw error;
		return [{ name, state: "failed", detail: error.message } as const];
	};
	return [
		...(await Connector.open(dataDirectory, outbound).then(proxyChecks, failed("outbound connections"))),
		...(await openServerCertificate(dataDirectory, network).then(certificateChecks, failed("certificate"))),
	];
}

async function online(session: Session): Promise<Check[]> {
	try {
		const node = await session.client();
		const { checks } = await node.call("node.doctor", {});
		return [{ name: "node", state: "ok", detail: "running" }, ...checks, ...(await checkWaits(node))];
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		if (error.code !== "rpc.not_running") return [{ name: "node", state: "failed", detail: error.message }];
		return [
			{
				name: "node",
				// A node that has run before is expected to be running.
				state: (await hasRunBefore(session.dataDirectory)) ? "failed" : "warning",
				detail: "not running: the journal, peers, engines and advisories were not checked",
				remedy: "Run althing start.",
			},
		];
	}
}
