/** The package managers by their name in `--packages`, in the order of detection. */
export const packageSystemNames = ['apt', 'dnf'] as const;
