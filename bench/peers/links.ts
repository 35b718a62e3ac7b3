/** The emulated links between sites (python/links.py): their setting, their counters, and a check of both. */
import { connect } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { AlthingError } from "../../crypto/error.ts";

/** As in python/measurement.py. */
export const DEVICE = "emulated";
const SUBNET = "198.18.0.";

/** How far a measured round trip may exceed its setting, and a measured rate fall below it. */
const TOLERANCE = { roundTrip: 0.05, rate: 0.15 };
/** Data that waited behind a lost packet can arrive within the probe's window. */
const RATE_EXCESS = 0.1;

export interface Links {
	readonly sites: number;
	readonly roundTripMs: number;
	/** The rate of each site's uplink and of its downlink, including IP and TCP headers. */
	readonly megabitsPerSecond: number;
	/** The rate of the link of a server, if it differs. */
	readonly serverMegabitsPerSecond?: number;
}

/** Totals since the links were created. */
export interface LinkCounters {
	/** For every uplink and then every downlink. The server's comes last in each half. */
	readonly linkBytes: readonly number[];
	readonly delivered: number;
	readonly dropped: number;
	/** The sum of the times by which packets were delivered late. */
	readonly lateSeconds: number;
	/** The time during which a full-size packet, or its acknowledgement, was under way anywhere. */
	readonly transferSeconds: number;
	/** The emulator's own. */
	readonly cpuSeconds: number;
}

/** The result of python/link_probe.py. The rates are in Mbit/s. */
type Probed = Readonly<Partial<Record<"roundTripMs" | "uplink" | "downlink", number>>>;

export function addressOf(site: number): string {
	return `${SUBNET}${site + 1}`;
}

/** Returns the prefix that runs a command at a site of the sandbox with this home folder. */
export function atSite(home: string, site: number): string[] {
	return ["nsenter", `--net=${join(home, `site-${site}.net`)}`];
}

/** Reads the counters of a sandbox's links, and optionally changes their delay. */
export function askLinks(
	home: string,
	change: { readonly roundTripMs?: number } = {},
): Promise<LinkCounters> {
	return json(connect(join(home, "links.sock")).end(`${JSON.stringify(change)}\n`)) as Promise<LinkCounters>;
}

/**
 * @throws AlthingError `bench.wrong_links` unless plain TCP got the round trip and the rates of the setting
 */
export function checkLinks({ roundTripMs, megabitsPerSecond }: Links, probed: Probed): void {
	const isBetween = (value = Number.NaN, least: number, most: number) => value >= least && value <= most;
	const isRate = (rate?: number) =>
		isBetween(rate, megabitsPerSecond * (1 - TOLERANCE.rate), megabitsPerSecond * (1 + RATE_EXCESS));
	const isDelay = isBetween(probed.roundTripMs, roundTripMs, roundTripMs * (1 + TOLERANCE.roundTrip));
	if (isDelay && isRate(probed.uplink) && isRate(probed.downlink)) return;
	throw new AlthingError(
		"bench.wrong_links",
		`The links should have ${roundTripMs} ms and ${megabitsPerSecond} Mbit/s, but the probe found ${JSON.stringify(probed)}. They need /dev/net/tun and an idle machine.`,
	);
}
