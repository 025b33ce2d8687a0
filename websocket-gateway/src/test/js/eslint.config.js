// SPDX-License-Identifier: Apache-2.0
// Few rules: those that find faults, none about looks.

const BROWSER = ['AbortController', 'AbortSignal', 'Blob', 'CompressionStream', 'DOMException', 'DOMParser', 'DecompressionStream', 'IntersectionObserver', 'Intl', 'MutationObserver', 'Node', 'ResizeObserver', 'Response', 'SVGElement', 'TextDecoder', 'TextDecoderStream',
  'TextEncoder', 'URL', 'URLSearchParams', 'addEventListener', 'atob', 'btoa', 'clearInterval', 'clearTimeout', 'console', 'crypto', 'document', 'fetch', 'getSelection', 'history', 'innerHeight', 'localStorage', 'sessionStorage',
  'location', 'matchMedia', 'navigator', 'performance', 'queueMicrotask', 'removeEventListener', 'requestAnimationFrame', 'scrollTo', 'scrollY', 'setInterval', 'setTimeout', 'structuredClone', 'process', 'Buffer'];

export default [
  { ignores: ['**/node_modules/**', '**/.checked/**'] },
  {
    files: ['**/*.js'],
    languageOptions: { ecmaVersion: 2025, sourceType: 'module', globals: Object.fromEntries(BROWSER.map((name) => [name, 'readonly'])) },
    linterOptions: { reportUnusedDisableDirectives: 'error' },
    rules: {
      'array-callback-return': 'error',
      eqeqeq: 'error',
      'no-control-regex': 'error',
      'no-cond-assign': 'error',
      'no-dupe-keys': 'error',
      'no-eval': 'error',
      'no-fallthrough': 'error',
      'no-implicit-globals': 'error',
      'no-redeclare': 'error',
      'no-self-compare': 'error',
      'no-shadow-restricted-names': 'error',
      'no-undef': 'error',
      'no-unreachable': 'error',
      'no-unsafe-finally': 'error',
      'no-unused-vars': ['error', { ignoreRestSiblings: true }],
      'no-useless-escape': 'error',
      'no-var': 'error',
      'prefer-const': ['error', { destructuring: 'all' }],
      'use-isnan': 'error',
      'valid-typeof': 'error',
    },
  },
];
