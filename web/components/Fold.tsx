/** A card that opens from its heading. The browser's search opens it too, and it always prints in full. */
import type { ComponentChildren } from "preact";

export function Fold(props: {
	/** The id of its button. */
	readonly id?: string;
	readonly title: string;
	/** Shown while it is closed too. */
	readonly lead?: ComponentChildren;
	readonly isOpen: boolean;
	readonly onToggle: () => void;
	readonly children: ComponentChildren;
}) {
	const { id, title, lead, isOpen, onToggle, children } = props;
	const search = { onbeforematch: onToggle };
	return (
		<section class="card fold">
			<h2>
				<button type="button" id={id} aria-expanded={isOpen} onClick={onToggle}>
					<svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
						<path d="M6 3l5 5-5 5" />
					</svg>
					{title}
				</button>
			</h2>
			{lead}
			<div hidden={!isOpen && "until-found"} {...search}>
				<div class="stack">{children}</div>
			</div>
		</section>
	);
}
