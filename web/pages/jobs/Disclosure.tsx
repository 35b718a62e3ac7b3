/** A job's disclosure statement: what it reveals, to whom, and under which protection. */

import type { StatedDisclosure } from "#src/audit/statedDisclosure.ts";
import { type StatedUnit, unitText } from "#src/privacy/budget/unitText.ts";
import { Notice, Section, Status } from "../../components/index.ts";
import { EXACT_TEXT, formatNumber } from "../../format.ts";

type Props = { readonly disclosure: StatedDisclosure };

const sentence = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

export function Disclosure({ disclosure }: Props) {
	const { status } = disclosure;
	return (
		<Section
			title="What this job reveals"
			actions={<Status tone={status === "stable" ? "neutral" : "warning"}>{sentence(status)}</Status>}
		>
			<DisclosedItems disclosure={disclosure} />
		</Section>
	);
}

/** Every item says what is revealed and to whom. The details of one item are open at a time. */
export function DisclosedItems({ disclosure }: Props) {
	const { items, statusReason, keysQueriedText: keys } = disclosure;
	return (
		<div class="stack">
			{keys && <Notice tone="warning">{keys}</Notice>}
			{[...new Set(items.map(({ protectionText }) => protectionText))].map((protection) => {
				const group = items.filter(({ protectionText }) => protectionText === protection);
				return (
					<div key={protection} class={`disclosed ${group[0]?.protection === "exact" ? "exact" : ""}`}>
						<h3>{sentence(protection)}</h3>
						<ul>
							{group.map(({ id, what, details = [], to, assumes }) => (
								<li key={id}>
									{sentence(what)}
									<small class="muted">To {to}.</small>
									{(details.length > 0 || assumes.length > 0) && (
										<details name="disclosed">
											<summary>{details.length > 0 ? `Details (${details.length})` : "Assumptions"}</summary>
											<ol>
												{details.map((detail) => (
													<li key={detail}>{sentence(detail)}</li>
												))}
											</ol>
											{assumes.length > 0 && <small class="muted">Assumes {assumes.join("; ")}.</small>}
										</details>
									)}
								</li>
							))}
						</ul>
					</div>
				);
			})}
			{statusReason && <p class="muted">Experimental: {statusReason}</p>}
		</div>
	);
}

/** A job's privacy in one line. It names exact disclosures before any epsilon. */
export function privacyText({
	promise,
	limit,
	disclosure,
}: {
	readonly promise?: ({ readonly epsilon: number; readonly delta: number } & StatedUnit) | undefined;
	/** The epsilon of the whole training, if the job is a part of one. */
	readonly limit?: { readonly epsilon: number; readonly delta: number } | undefined;
	readonly disclosure?: StatedDisclosure | undefined;
}): string {
	if (disclosure?.items[0]?.protection === "exact") return sentence(disclosure.summary);
	if (promise === undefined) return sentence(EXACT_TEXT);

	const { epsilon, delta } = limit ?? promise;
	return `Epsilon ${formatNumber(epsilon)}, delta ${formatNumber(delta)} ${unitText(promise)}`;
}
