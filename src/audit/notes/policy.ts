/**
 * Witness policies (c2sp.org/tlog-policy), which define the signatures that an auditor requires on a
 * checkpoint.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { formatVerifierKey, parseVerifierKey, type VerifierKey } from "./signedNote.ts";
import { malformed, parseUtf8 } from "./syntax.ts";

const NO_QUORUM = "none";

export interface Policy {
	readonly logs: readonly VerifierKey[];
	/** The witnesses' keys, by their names in the policy. */
	readonly witnesses: ReadonlyMap<string, VerifierKey>;
	/** Groups in order of definition. A group can only refer to earlier definitions. */
	readonly groups: ReadonlyMap<string, { readonly threshold: number; readonly members: readonly string[] }>;
	readonly quorum: string;
}

/** True when these witnesses, by their names in the policy, are a quorum. */
export function isQuorum({ groups, quorum }: Policy, witnesses: Iterable<string>): boolean {
	const satisfied = new Set([NO_QUORUM, ...witnesses]);
	for (const [name, { threshold, members }] of groups)
		if (members.filter((member) => satisfied.has(member)).length >= threshold) satisfied.add(name);
	return satisfied.has(quorum);
}

export interface OwnedKey {
	readonly key: VerifierKey;
	/** Any text; it becomes a comment. */
	readonly owner: string;
}

/** Formats a policy for one log that requires cosignatures from `threshold` of the witnesses. */
export function formatPolicy(log: OwnedKey, witnesses: readonly OwnedKey[], threshold: number): string {
	const defined = (start: string, { key, owner }: OwnedKey) =>
		`# ${owner.replace(/[\p{C}\p{Z}]/gu, " ")}\n${start} ${formatVerifierKey(key)}\n`;
	const names = witnesses.map((_, i) => `w${i + 1}`);
	return [
		defined("log", log),
		...witnesses.map((witness, i) => defined(`witness ${names[i]}`, witness)),
		threshold === 0
			? `quorum ${NO_QUORUM}\n`
			: `group members ${threshold} ${names.join(" ")}\nquorum members\n`,
	].join("\n");
}

/** @throws AlthingError `audit.bad_policy`, naming the line */
export function parsePolicy(file: Uint8Array): Policy {
	const definitions = new Definitions();
	// Names are treated as bytes, regardless of their encoding.
	for (const [i, line] of Buffer.from(file).toString("latin1").split("\n").entries()) {
		try {
			definitions.read(line);
		} catch (cause) {
			if (!(cause instanceof AlthingError)) throw cause;
			throw new AlthingError("audit.bad_policy", `Line ${i + 1} of the policy: ${cause.message}`, {
				line: i + 1,
			});
		}
	}
	const { logs, witnesses, groups, quorum } = definitions;
	if (quorum === undefined) throw new AlthingError("audit.bad_policy", "The policy has no quorum line.");
	return { logs, witnesses, groups, quorum };
}

class Definitions {
	readonly logs: VerifierKey[] = [];
	readonly witnesses = new Map<string, VerifierKey>();
	readonly groups = new Map<string, { threshold: number; members: string[] }>();
	quorum: string | undefined;
	readonly #names = new Set([NO_QUORUM]);
	/** Ensures that a witness counts once: it has one name, which belongs to one group. */
	readonly #ungrouped = new Set<string>();
	readonly #keys = new Set<string>();

	read(line: string): void {
		if (/[^\t -~\x80-\xff]/.test(line))
			throw malformed("It has a control character, such as a carriage return");
		const [keyword, ...items] = line.match(/[^ \t]+/g) ?? [];
		const [first = "", second = "", ...rest] = items;
		if (keyword === undefined || keyword.startsWith("#")) return;
		if (keyword === "log" && items.length <= 2) this.logs.push(this.#key("log", first));
		else if (keyword === "witness" && items.length <= 3)
			this.witnesses.set(this.#name(first), this.#key("witness", second));
		else if (keyword === "group") this.#group(first, second, rest);
		else if (keyword === "quorum" && items.length === 1) this.#quorum(first);
		else throw malformed("It defines no log, witness, group or quorum");
	}

	#key(role: VerifierKey["role"], octets: string): VerifierKey {
		const key = parseVerifierKey(role, parseUtf8(Buffer.from(octets, "latin1"), "The key"));
		const listed = `${role} ${toHex(key.publicKey)}`;
		if (this.#keys.has(listed)) throw malformed("The key is listed twice");
		this.#keys.add(listed);
		return key;
	}

	#name(name: string): string {
		if (this.#names.has(name)) throw malformed("The name is taken");
		this.#names.add(name);
		this.#ungrouped.add(name);
		return name;
	}

	#group(name: string, count: string, members: string[]): void {
		const threshold =
			count === "any" ? 1 : count === "all" ? members.length : Number(/^\d{1,15}$/.exec(count)?.[0] ?? 0);
		if (threshold < 1 || threshold > members.length)
			throw malformed("The threshold is not between 1 and the number of members");
		for (const member of members)
			if (!this.#ungrouped.delete(member))
				throw malformed("A member is not defined above, or is in a group already");
		this.groups.set(this.#name(name), { threshold, members });
	}

	#quorum(name: string): void {
		if (this.quorum !== undefined || !this.#names.has(name))
			throw malformed("A policy has one quorum, which is defined above it");
		this.quorum = name;
	}
}
