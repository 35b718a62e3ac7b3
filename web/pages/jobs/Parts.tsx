/** The parts of a long result, folded under a table of contents. `#/jobs/ID?part=3` opens the third. */
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Fold, Section } from "../../components/index.ts";
import { href, parseRoute } from "../../route.ts";

export interface Part {
	readonly title: string;
	/** Beside its entry in the contents. */
	readonly status?: ComponentChildren;
	/** Shown while it is folded too. */
	readonly lead?: ComponentChildren;
	readonly body: ComponentChildren;
}

export function Parts(props: {
	readonly job: string;
	readonly parts: readonly Part[];
	readonly isFirstOpen: boolean;
}) {
	const { job, parts } = props;
	const [open, setOpen] = useState(props.isFirstOpen ? [0] : []);
	const [target, setTarget] = useState<{ at: number }>();
	const isAllOpen = parts.every((_, at) => open.includes(at));

	function reveal(at: number): void {
		setOpen((others) => [...others, at]);
		setTarget({ at });
	}

	useEffect(() => {
		const follow = () => reveal(Number(parseRoute(location.hash).query.get("part")) - 1);
		follow();
		addEventListener("hashchange", follow);
		return () => removeEventListener("hashchange", follow);
	}, []);
	useEffect(() => {
		const heading = document.getElementById(`part-${target?.at}`);
		heading?.focus();
		heading?.scrollIntoView();
	}, [target]);

	return (
		<>
			<Section
				title="Contents"
				actions={
					<button type="button" onClick={() => setOpen(isAllOpen ? [] : [...parts.keys()])}>
						{isAllOpen ? "Close all" : "Open all"}
					</button>
				}
			>
				<nav aria-label="Contents">
					<ol class="job-contents">
						{parts.map(({ title, status }, at) => (
							<li key={title}>
								{/* A link to the current address fires no hashchange. */}
								<a
									href={href(["jobs", job], { part: String(at + 1) })}
									onClick={({ currentTarget }) => currentTarget.hash === location.hash && reveal(at)}
								>
									{title}
								</a>{" "}
								{status}
							</li>
						))}
					</ol>
				</nav>
			</Section>
			<div class="folds">
				{parts.map(({ title, lead, body }, at) => (
					<Fold
						key={title}
						id={`part-${at}`}
						title={title}
						lead={lead}
						isOpen={open.includes(at)}
						onToggle={() => setOpen(open.includes(at) ? open.filter((one) => one !== at) : [...open, at])}
					>
						{body}
					</Fold>
				))}
			</div>
		</>
	);
}
