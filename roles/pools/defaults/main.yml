---
storage_pools: {}
