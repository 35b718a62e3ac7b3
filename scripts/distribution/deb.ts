/** The `.deb`, for Debian and Ubuntu. The arguments of its scripts are those of Debian Policy, section 6.5. */
import type { Form } from "./form.ts";
import { buildPackage, findMissingNfpm } from "./linux/nfpm.ts";

export const deb: Form = {
	findMissingTools: findMissingNfpm,

	build: (input) =>
		buildPackage(input, {
			name: "deb",
			zshFolder: "/usr/share/zsh/vendor-completions",
			configure: (writeHook) => ({
				section: "science",
				priority: "optional",
				// The libraries are those that nativeFiles.ts allows. passwd has useradd.
				depends: ["libc6 (>= 2.28)", "libstdc++6 (>= 7)", "libgcc-s1 | libgcc1", "libatomic1", "passwd"],
				suggests: ["bubblewrap"],
				scripts: {
					preinstall: writeHook(
						"preinst",
						"case $1 in install) before_install ;; upgrade) before_upgrade ;; esac",
					),
					postinstall: writeHook("postinst", 'after_deb_unpacking "$1"'),
					preremove: writeHook("prerm", 'if [ "$1" = remove ]; then before_removal; fi'),
					postremove: writeHook("postrm", 'if [ "$1" = remove ]; then after_removal; fi'),
				},
				// Debian 11 cannot unpack Zstandard.
				deb: { compression: input.fast ? "gzip:1" : "gzip:6" },
			}),
		}),
};
