/** The Charter page: the members, the rules in plain words, and a newcomer's confirmation. */
import { useState } from "preact/hooks";
import { termsOf } from "#node/federation/rules/terms.ts";
import type { Rules } from "#protocols/federation/charter/rules.ts";
import { distinctName } from "#src/audit/memberNames.ts";
import { Confirm, Facts, Field, Loaded, Notice, Page, Section } from "../../components/index.ts";
import { href } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";

type View = ResultOf<"federation.show">;

/** For other pages, while the charter is unconfirmed. */
export function UnconfirmedNotice() {
	return (
		<Notice tone="warning">
			The charter has not been confirmed, so the federation’s founder could be impersonating all the other
			members.{" "}
			<a href={href(["charter"])}>{may("federation.confirm") ? "Confirm the charter" : "Read the charter"}</a>
		</Notice>
	);
}

export function Charter() {
	const query = useQuery("federation.show", {}, { on: ["federation."] });
	return (
		<Page title="Charter" description="The members of the federation, and the rules that they must follow.">
			<Loaded query={query}>
				{(view) => (
					<>
						{view.unconfirmed && <Confirmation {...view} />}
						<Members {...view} />
						<Terms {...view} />
					</>
				)}
			</Loaded>
		</Page>
	);
}

function Confirmation({ charterVersion }: View) {
	// The page follows the charter, but an open dialog keeps the version that was read.
	const [shownVersion, setShownVersion] = useState(charterVersion);
	const confirm = ({ hash = "" }) =>
		call("federation.confirm", { charterHash: hash.replaceAll(/\s/g, ""), shownVersion });
	return (
		<Section title="This charter is unconfirmed">
			<Notice tone="warning">
				The federation’s founder could have sent this node a charter that lists the founder’s own keys under
				the other members’ names. In that case, secure aggregation would provide no protection.
			</Notice>
			<ol>
				<li>Review the members and the rules below.</li>
				<li>
					Ask the other members, <strong>not only the founder or your inviter</strong>, for the charter hash
					on their own Charter page. Use a channel that you trust, such as a telephone call.
				</li>
				<li>Enter the hash that they give you. Never copy it from this node.</li>
			</ol>
			<p>
				Confirming the charter removes this warning and is recorded in the audit log. If this node has been
				requiring manual approval of new jobs, your policy applies to them from then on. The rules, your
				policy and your budgets do not change.
			</p>
			<div class="row">
				{may("federation.confirm") ? (
					<Confirm
						label="Enter a member’s hash"
						verb="Confirm"
						kind="primary"
						title={`Confirm version ${shownVersion} of the charter?`}
						onOpen={() => setShownVersion(charterVersion)}
						onConfirm={confirm}
					>
						<Field label="Charter hash" hint="Enter all 64 hexadecimal digits that another member gave you.">
							<input name="hash" pattern="\s*([0-9a-fA-F]\s*){64}" autocomplete="off" required />
						</Field>
					</Confirm>
				) : (
					<span class="muted">Only a privacy officer or an admin can confirm the charter.</span>
				)}
			</div>
		</Section>
	);
}

function Members({ name, charterVersion, charterHash, members, standing, unconfirmed, protection }: View) {
	const hash = <code>{charterHash.match(/.{8}/g)?.join(" ")}</code>;
	// Another newcomer may need it, but it must not be the first thing to copy.
	const foldedHash = (
		<details>
			<summary>Show the hash, if another member asks for it</summary>
			{hash}
		</details>
	);
	return (
		<Section title={`${name}, version ${charterVersion}`}>
			{standing === "former" && <Notice tone="warning">This node is no longer a member.</Notice>}
			<Facts
				facts={{
					Members: members
						.map(({ peer, self }) => `${distinctName(members, peer)}${self ? " (you)" : ""}`)
						.join(", "),
					Protection: !unconfirmed && protection,
					"Charter hash": unconfirmed ? foldedHash : hash,
				}}
			/>
		</Section>
	);
}

function Terms({ rules }: View) {
	const { allows, givesUp } = termsOf(rules as unknown as Rules);
	const list = (title: string, sentences: readonly string[]) => (
		<Section title={title}>
			<ul>
				{sentences.map((sentence) => (
					<li key={sentence}>{sentence}</li>
				))}
			</ul>
		</Section>
	);
	return (
		<>
			<div class="columns">
				{list("What the rules allow", allows)}
				{list("What members give up", givesUp)}
			</div>
			<p class="muted">
				The rules never relax a member’s own policy or budgets. A quorum of members can amend{" "}
				<a href={href(["rules"])}>the full rules</a>.
			</p>
		</>
	);
}
