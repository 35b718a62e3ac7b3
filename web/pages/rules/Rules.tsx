/** The Rules page: the charter's rules as a file to edit, and the amendment that the edits make. */
import { useState } from "preact/hooks";
import { Confirm, Download, Empty, Field, Loaded, Notice, Page, Section } from "../../components/index.ts";
import { call } from "../../rpc/call.ts";
import { useQuery, useSettled } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { RuleChanges } from "./RuleChanges.tsx";

const WHEN_AMENDED = { on: ["federation.charter"] };

export function Rules() {
	const query = useQuery("federation.rules", {}, WHEN_AMENDED);
	return (
		<Page
			title="Rules"
			description="The charter's rules apply to every member and every job. A quorum of members can amend them."
		>
			{query.error?.code === "federation.none" ? (
				<Empty>This node is not a member of a federation.</Empty>
			) : (
				<Loaded query={query}>{(rules) => <Editor {...rules} />}</Loaded>
			)}
		</Page>
	);
}

function Editor({ file, charterVersion }: ResultOf<"federation.rules">) {
	const [edited, setEdited] = useState<string | undefined>(undefined);
	const text = edited ?? file;
	return (
		<>
			<Section
				title={`Rules of charter version ${charterVersion}`}
				actions={
					<>
						<button type="button" disabled={edited === undefined} onClick={() => setEdited(undefined)}>
							Discard edits
						</button>
						<Download file={() => ({ name: "rules.yaml", content: text })}>YAML</Download>
					</>
				}
			>
				<Field
					label="Rules file"
					hint="Edit the rules to preview your changes. Nothing is sent until you propose the amendment."
				>
					<textarea
						class="job-file"
						rows={16}
						spellcheck={false}
						value={text}
						onInput={(event) => setEdited(event.currentTarget.value)}
					/>
				</Field>
			</Section>
			{edited !== undefined && <Draft text={edited} onProposed={() => setEdited(undefined)} />}
			<OpenAmendments />
		</>
	);
}

function Draft({ text, onProposed }: { readonly text: string; readonly onProposed: () => void }) {
	const rules = useSettled(text);
	const query = useQuery("federation.preview", { rules }, WHEN_AMENDED);
	const preview = query.error === undefined && rules === text ? query.data : undefined;
	const propose = () =>
		call("federation.amend", { rules, basedOnVersion: preview?.charterVersion }).then(onProposed);
	const action = may("federation.amend") ? (
		<Confirm
			label="Propose"
			kind="primary"
			title="Propose this amendment?"
			disabled={!preview?.differences.length || preview.refusal !== undefined}
			onConfirm={propose}
		>
			<p>
				Proposing counts as this organization's approval, which cannot be withdrawn. Approvals needed:{" "}
				{preview?.approvalsNeeded}.
			</p>
		</Confirm>
	) : (
		<span class="muted">Only an admin can propose an amendment.</span>
	);
	return (
		<Section title="Your amendment" actions={action}>
			<Loaded query={query}>{(shown) => <Review {...shown} />}</Loaded>
		</Section>
	);
}

function OpenAmendments() {
	const view = useQuery("federation.show", {}, { on: ["federation."] }).data;
	const nameOf = (id: string) => view?.members.find(({ peer }) => peer === id)?.organization ?? id;
	return (
		<>
			{view?.pending.map(
				({ requestId, subject, review, approvals, approvalsNeeded }) =>
					review && (
						<Section
							key={requestId}
							title={`Proposed by ${nameOf(subject)}`}
							description={`${approvals.length} of ${approvalsNeeded} approvals. Members approve or refuse it on the Requests page.`}
						>
							<Review {...review} label={`Rules changed by request ${requestId.slice(0, 12)}`} />
						</Section>
					),
			)}
		</>
	);
}

type ReviewProps = Pick<ResultOf<"federation.preview">, "differences" | "warnings" | "refusal">;

function Review({ differences, warnings, refusal, label }: ReviewProps & { readonly label?: string }) {
	return (
		<>
			{refusal && <Notice tone="bad">{refusal}</Notice>}
			{warnings.map((warning) => (
				<Notice key={warning} tone="warning">
					{warning}
				</Notice>
			))}
			<RuleChanges differences={differences} label={label} />
		</>
	);
}
