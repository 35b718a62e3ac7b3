/** Checks of the node's configuration, and of what it has observed of its storage, its network and its cryptography. */

import { z } from "zod";
import { PASSPHRASE_COST } from "#crypto/primitives/passphraseEncryption.ts";
import { counted, minuteText, series } from "../sentences.ts";
import { anyOf, type Check, judged, latestState, type Problem, unknown } from "./check.ts";

const NOT_OBSERVED = "The node has not run this check yet.";
const NOT_STARTED = "The log has no start of the node.";
const NO_MEMBER = "No other member was in reach when the node looked.";
const MAX_EPSILON = 10;
const MAX_DELTA = 1e-6;
const CLOCK_OFFSET_MINUTES = 2;
const KEY_VALID_DAYS = 366;
const AUTOMATIC_APPROVALS = ["autoApproveJobs", "autoApproveMembers", "autoApproveOpenings"] as const;
const LOOSENINGS = {
	autoApproveJobs: "approves jobs automatically",
	autoApproveMembers: "approves new members automatically",
	autoApproveOpenings: "approves decryption requests automatically",
	maximumEpsilon: `allows an epsilon above ${MAX_EPSILON}`,
	maximumDelta: `allows a delta above ${MAX_DELTA}`,
};

/** The parts of node.yaml that these checks read, as recorded in `node.started`. */
const configurationSchema = z.object({
	policy: z.object({
		maximumEpsilon: z.number(),
		maximumDelta: z.number(),
		dataSets: z.union([z.literal("all"), z.array(z.string())]),
		autoApproveJobs: z.boolean(),
		autoApproveMembers: z.boolean(),
		autoApproveOpenings: z.boolean(),
	}),
	rpc: z.object({ http: z.object({ host: z.string(), tls: z.unknown().optional() }).optional() }),
});

function configured(
	problemOf: (configuration: z.infer<typeof configurationSchema>) => Problem,
): Check["cases"] {
	return ({ log }) =>
		latestState(log, "node.started", ({ facts }) => {
			const { data } = configurationSchema.safeParse(facts.configuration);
			return data === undefined ? "logged a configuration that cannot be read" : problemOf(data);
		});
}

export const safeguardChecks = {
	"policy.defaults": {
		evidence: "cfg.defaults",
		text: `The policy does not approve jobs, members or decryption requests automatically, and limits a job to epsilon ${MAX_EPSILON} and delta ${MAX_DELTA} or less.`,
		none: NOT_STARTED,
		holds: () => "The node's policy is within these limits.",
		cases: configured(({ policy }) => {
			const keys = [
				...AUTOMATIC_APPROVALS.filter((key) => policy[key]),
				...(policy.maximumEpsilon > MAX_EPSILON ? (["maximumEpsilon"] as const) : []),
				...(policy.maximumDelta > MAX_DELTA ? (["maximumDelta"] as const) : []),
			];
			return keys.length > 0 && series(keys.map((key) => LOOSENINGS[key]));
		}),
	},
	"policy.data_sets": {
		evidence: "cfg.defaults",
		text: "The policy lists the datasets that jobs may use, or does not approve other organizations' jobs automatically.",
		none: NOT_STARTED,
		holds: () => "The node does not approve other organizations' jobs on every dataset automatically.",
		cases: configured(
			({ policy }) =>
				policy.autoApproveJobs && policy.dataSets === "all" && "approves jobs on any dataset without review",
		),
	},
	"network.rpc": {
		evidence: "cfg.transport",
		text: "The admin RPC is configured to use only a Unix socket, a loopback address or TLS.",
		none: NOT_STARTED,
		holds: () => "The node does not serve its admin interface to the network without TLS.",
		cases: configured(
			({ rpc: { http } }) =>
				http !== undefined &&
				http.tls === undefined &&
				!/^(localhost|::1|127(\.\d+){3})$/.test(http.host) &&
				"serves its admin interface to the network without TLS",
		),
	},
	"network.encrypted": {
		evidence: "meas.handshake",
		text: "Every peer connection that was open at the last observation had negotiated Noise encryption.",
		none: NO_MEMBER,
		holds: () => "Every observed connection to another member was encrypted.",
		cases: ({ log }) =>
			latestState(log, "observed.connections", ({ facts }) =>
				anyOf(
					facts.encryption.filter((protocol) => protocol !== "/noise"),
					(protocols) => `has connections that use ${protocols} instead of Noise`,
				),
			),
	},
	"network.clock": {
		evidence: "meas.clock",
		text: `The clock is less than ${CLOCK_OFFSET_MINUTES} minutes from the median of the clocks of the members that answered.`,
		none: NO_MEMBER,
		holds: () => "The node's clock agrees with those of the other members.",
		cases: ({ log }) =>
			latestState(
				log,
				"observed.clock",
				({ facts }) =>
					facts.offsetMinutes >= CLOCK_OFFSET_MINUTES &&
					`has a clock that is ${facts.offsetMinutes} minutes off`,
			),
	},
	"storage.passphrase": {
		evidence: "cfg.storage.crypto",
		text: `The keystore, which holds the store's key, is encrypted under a key derived with Argon2id at no less than ${PASSPHRASE_COST.memoryKiB / 1024} MiB and ${PASSPHRASE_COST.passes} passes. The strength of the passphrase is not assessed.`,
		none: NOT_OBSERVED,
		holds: () => "The keystore's key is derived at this cost or more.",
		cases: ({ log }) =>
			latestState(log, "observed.storage", ({ facts }) => {
				const { memoryKiB, passes } = facts.argon2id;
				const isWeak = memoryKiB < PASSPHRASE_COST.memoryKiB || passes < PASSPHRASE_COST.passes;
				return (
					isWeak &&
					`derives the keystore's key with only ${memoryKiB} KiB and ${counted(passes, "iteration")}`
				);
			}),
	},
	"storage.sealed": {
		evidence: "meas.plaintext.scan",
		text: "Strings known to be stored (salts of the newest entries, paths of datasets) do not appear in plaintext in the last MiB of the journal, its archive, or the eight newest index files. Models, data files and results are not searched.",
		none: NOT_OBSERVED,
		holds: () => "The node found no plaintext in the files that it searched.",
		cases: ({ log }) =>
			latestState(log, "observed.storage", ({ facts }) =>
				anyOf(facts.inClear, (files) => `found plaintext in ${files} in its store`),
			),
	},
	"storage.permissions": {
		evidence: "meas.fileperm",
		text: "The data directory, the keystore, the token files and the store and keys folders grant no permissions to group or others.",
		none: NOT_OBSERVED,
		holds: () => "These files and folders grant permissions only to their owner.",
		cases: ({ log }) =>
			latestState(log, "observed.storage", ({ facts }) =>
				anyOf(
					facts.openToOthers,
					(files) => `grants other users permissions on ${files} in its data directory`,
				),
			),
	},
	"cryptography.known_answers": {
		evidence: "meas.crypto.selftest",
		text: "SHA-256, HKDF, AES-256-GCM, X25519 and Ed25519 each passed a known-answer test with one published vector in the running node.",
		none: NOT_OBSERVED,
		holds: () => "Each algorithm gave the published answer.",
		cases: ({ log }) =>
			latestState(log, "observed.cryptography", ({ facts }) =>
				anyOf(facts.failed, (algorithms) => `got a wrong answer from ${algorithms}`),
			),
	},
	"keys.refreshed": {
		evidence: "log.key",
		text: `The federation's key was made, refreshed or reshared within ${KEY_VALID_DAYS} days. The node's identity and store keys are never rotated.`,
		none: "The log has no key of a federation.",
		holds: () => `The federation's key was made or renewed within ${KEY_VALID_DAYS} days.`,
		cases: ({ log }) => {
			const last = log.all("key.changed").findLast(({ facts }) => facts.change !== "recovered");
			if (last === undefined) return [];
			const key = "the federation's key";
			if (last.facts.change === "destroyed") return [unknown(key, "has no share on this node", last)];
			const problem = `was last renewed on ${minuteText(last.time)}`;
			return [judged(key, log.daysSince(last.time) > KEY_VALID_DAYS && problem, last)];
		},
	},
} satisfies Record<string, Check>;
